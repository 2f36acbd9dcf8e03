package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import java.util.List;

/**
 * A prepared loss-of-quorum recovery that has not been carried out yet. Such a recovery continues
 * with the data that is left, and may lose writes. {@link RecoverCommand} shows the plan and the
 * notes to the operator, and runs the change after the operator has confirmed it.
 *
 * @param plan the affected groups, and the replica from which each group continues
 * @param notes warnings and other information that the operator needs before deciding
 * @param change carries out the recovery
 * @param nextStep the instructions that are printed after the change
 */
record QuorumRecoveryOption(
    RecoveryPlan plan, List<String> notes, Runnable change, String nextStep) {}

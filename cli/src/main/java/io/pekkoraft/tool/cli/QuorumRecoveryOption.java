package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import java.util.List;

/**
 * A prepared loss-of-quorum recovery that has not been carried out yet. Such a recovery continues
 * with the data that is left, and may lose writes. {@link RecoverCommand} shows the plan and the
 * notes to the operator, and runs the change after the operator has confirmed it.
 *
 * @param plan the affected groups, with information that helps the operator to judge which writes
 *     may be lost
 * @param notes warnings and other information that the operator needs before deciding
 * @param change carries out the recovery
 * @param nextStep the instructions that tell the operator what to do after the change
 */
record QuorumRecoveryOption(
    RecoveryPlan plan, List<String> notes, Runnable change, String nextStep) {}

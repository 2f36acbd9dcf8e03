package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import java.util.List;

/**
 * One way to continue without a quorum: what the operator is shown, and the change after consent.
 *
 * @param notes what else the operator has to know before deciding
 * @param nextStep what the operator does after the change
 */
record QuorumRecoveryOption(
    RecoveryPlan plan, List<String> notes, Runnable change, String nextStep) {}

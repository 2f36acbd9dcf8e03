package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.util.ApplicationCode;

/** The version of a peer's own state machine. */
public final class MachineVersion {
  private MachineVersion() {}

  /**
   * @throws IllegalArgumentException if the machine's version is not valid
   */
  public static int of(StateMachine<?> machine) {
    int version = ApplicationCode.call(machine::version);
    if (version < 1) {
      throw new IllegalArgumentException(
          machine.getClass().getName() + ".version() must be at least 1, but is " + version + ".");
    }
    return version;
  }

  /** Why a peer neither applies an entry nor loads a snapshot of a newer version. */
  public static String outdatedReason(int inEffect, int supported) {
    return "The group uses version "
        + inEffect
        + " of its state machine, but this peer has only version "
        + supported
        + ". Deploy a release with version "
        + inEffect
        + " or later on this node.";
  }
}

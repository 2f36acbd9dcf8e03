package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.util.ApplicationCode;

/** The version of a peer's own state machine. */
public final class MachineVersion {
  private static final String REMEDY = "Deploy a release with version ";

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

  /**
   * Returns the oldest version that the machine implements.
   *
   * @throws IllegalArgumentException if that version is not valid
   */
  static int oldestOf(StateMachine<?> machine) {
    int oldest = ApplicationCode.call(machine::oldestVersion);
    if (oldest < 1 || oldest > of(machine)) {
      throw new IllegalArgumentException(
          machine.getClass().getName()
              + ".oldestVersion() must be from 1 to its version(), which is "
              + of(machine)
              + ", but is "
              + oldest
              + ".");
    }
    return oldest;
  }

  /** Whether a message contains an {@link #outdatedReason} or a {@link #droppedReason}. */
  public static boolean isMismatch(String message) {
    return message.contains(REMEDY);
  }

  /** Why a peer applies no command of a version that its state machine no longer implements. */
  public static String droppedReason(int needed, int oldest) {
    return "The group needs the rules of version "
        + needed
        + " of its state machine, but the oldest version that this peer implements is "
        + oldest
        + ". "
        + REMEDY
        + needed
        + " on this node, unless a leader can send it a snapshot of version "
        + oldest
        + " or later.";
  }

  /** Why a peer neither applies an entry nor loads a snapshot of a newer version. */
  public static String outdatedReason(int inEffect, int supported) {
    return "The group uses version "
        + inEffect
        + " of its state machine, but this peer has only version "
        + supported
        + ". "
        + REMEDY
        + inEffect
        + " or later on this node.";
  }
}

package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.util.ApplicationCode;

/**
 * Reads and validates the range of versions that a peer's state machine implements, and creates the
 * error messages for a peer whose group uses a version outside that range. Such a mismatch occurs,
 * for example, if a node still runs an old release of the application after the group has switched
 * to a newer version of the state machine.
 */
public final class MachineVersion {
  private static final String REMEDY = "Deploy a release with version ";

  private MachineVersion() {}

  /**
   * Returns the newest version that the state machine implements.
   *
   * @throws IllegalArgumentException if that version is less than 1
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
   * Returns the oldest version that the state machine implements.
   *
   * @throws IllegalArgumentException if that version is less than 1 or greater than the state
   *     machine's newest version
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

  /**
   * Returns true if an error message contains the advice that {@link #outdatedReason} and {@link
   * #droppedReason} give, which indicates a version mismatch.
   */
  public static boolean isMismatch(String message) {
    return message.contains(REMEDY);
  }

  /**
   * Returns the error message for a peer that cannot apply a command, because its state machine no
   * longer implements the version that the command needs.
   */
  public static String droppedReason(int needed, int oldest) {
    return "The group needs the rules of version "
        + needed
        + " of its state machine, but the oldest version that this peer implements is "
        + oldest
        + ". "
        + REMEDY
        + needed
        + " of the state machine on this node, unless a leader can send this peer a snapshot of"
        + " version "
        + oldest
        + " or later.";
  }

  /**
   * Returns the error message for a peer that cannot apply an entry or load a snapshot, because the
   * group uses a newer version than the peer's state machine implements.
   */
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

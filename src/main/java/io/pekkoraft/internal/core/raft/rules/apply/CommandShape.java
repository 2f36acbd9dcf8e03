package io.pekkoraft.internal.core.raft.rules.apply;

/**
 * A number that describes how one release of the application treats a command. The sign bit is set
 * if the state machine has no handler for the command. The other bits are a hash of the declaration
 * of the command's class, including the enum constants and subtypes that the command may contain.
 */
public final class CommandShape {
  private CommandShape() {}

  public static long of(long declarationHash, boolean hasHandler) {
    return hasHandler ? declarationHash & Long.MAX_VALUE : declarationHash | Long.MIN_VALUE;
  }

  public static boolean hasHandler(long shape) {
    return shape >= 0;
  }
}

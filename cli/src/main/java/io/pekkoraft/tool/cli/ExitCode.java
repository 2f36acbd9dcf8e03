package io.pekkoraft.tool.cli;

/**
 * The exit codes of the command-line tool. Scripts depend on these values, and {@code --help} lists
 * them.
 */
final class ExitCode {
  /** The command succeeded. */
  static final int OK = 0;

  /** The request was rejected or failed. */
  static final int FAILED = 1;

  /** The command line is invalid. */
  static final int USAGE = 2;

  /** No node responded, and the request had no effect. */
  static final int NOT_REACHABLE = 3;

  /** It is unknown whether the request took effect. */
  static final int UNKNOWN = 4;

  /** A data directory or a backup is damaged. */
  static final int DAMAGED = 5;

  /** The cluster has downed the node, so the node must be restarted. */
  static final int DOWNED = 6;

  /** The output could not be written. The request may still have taken effect. */
  static final int NO_OUTPUT = 7;

  /** A check has found no damage, but could not read all the data. */
  static final int NOT_CHECKED = 8;

  private ExitCode() {}
}

package io.pekkoraft.tool.cli;

/** The exit codes of the process. Scripts depend on them, and {@code --help} lists them. */
final class ExitCode {
  /** Success. */
  static final int OK = 0;

  /** The request was refused or failed. */
  static final int FAILED = 1;

  /** The command line is invalid. */
  static final int USAGE = 2;

  /** No node answered, or no leader was available for a read. The request had no effect. */
  static final int NOT_REACHABLE = 3;

  /** It is unknown whether the request took effect. */
  static final int UNKNOWN = 4;

  /** A data directory or a backup is damaged. */
  static final int DAMAGED = 5;

  /** The cluster has downed the node, which has to be restarted. */
  static final int DOWNED = 6;

  /** The output could not be written; the request may have taken effect. */
  static final int NO_OUTPUT = 7;

  private ExitCode() {}
}

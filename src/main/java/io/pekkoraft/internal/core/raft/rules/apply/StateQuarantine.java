package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;

/**
 * The mark of a state that must not be served, because other peers have a different state after the
 * same entries. The mark is stored in snapshots with the state. It therefore survives a restart,
 * and disappears when the peer installs the snapshot of a peer without the mark.
 *
 * @param equalAt the last index at which the state is known to have been right, or 0
 * @param foundAt the index at which the state was found to differ, or was superseded
 * @param answeredThrough the index of the last command that the peer has answered as the leader
 *     since it started, or 0
 */
public record StateQuarantine(
    Cause cause, LogIndex equalAt, LogIndex foundAt, LogIndex answeredThrough) {
  private static final String REFUSAL = "neither leads nor answers, because ";

  /** Returns whether an error message contains a {@link #description}. */
  public static boolean isDescribedIn(String message) {
    return message.contains(REFUSAL);
  }

  /** Snapshots store the ordinal, so add new causes at the end. */
  public enum Cause {
    /** A majority of the voters agrees on another state. */
    OUTVOTED,
    /** The state differs from that of a voter, and no majority agrees on any state. */
    NO_MAJORITY,
    /** An operator has chosen the state of another peer. */
    SUPERSEDED,
    /** The replay of the log after a restart did not reproduce the peer's former state. */
    REPLAY_DIFFERS
  }

  /** Returns the cause and the remedy, as sentences whose subject is the peer. */
  public String description(String group) {
    String repair = "`pekko-raft ctl repair-state " + group + " PEER`";
    String choose =
        (answeredThrough.isAfter(equalAt)
                ? " As the leader, it gave clients results from its state up to index "
                    + answeredThrough
                    + "."
                : "")
            + " Usually the state machine is not deterministic, or a handler was changed without"
            + " raising StateMachine.version(). Choose the peer with the right state, and run "
            + repair
            + " (docs/operations/failures.md#states-differ)";
    return REFUSAL
        + switch (cause) {
          case OUTVOTED ->
              "its state has differed from that of the majority " + since() + "." + choose;
          case NO_MAJORITY ->
              "its state has differed from that of another voter "
                  + since()
                  + ", and no majority agrees."
                  + choose;
          case SUPERSEDED ->
              "an operator has chosen the state of another peer at index "
                  + foundAt
                  + ". It serves again when it has received that state. If the chosen peer is lost,"
                  + " choose another with "
                  + repair;
          case REPLAY_DIFFERS ->
              "replaying its log up to index "
                  + foundAt
                  + " gave a different state than it had before its restart. If a handler was"
                  + " changed, start the former release again, and raise StateMachine.version()"
                  + " with the change. Otherwise choose the peer with the right state, and run "
                  + repair
                  + " (docs/operations/failures.md#states-differ)";
        };
  }

  private String since() {
    return equalAt.equals(LogIndex.ZERO)
        ? "since index " + foundAt + " at the latest"
        : "since an index between " + equalAt + " and " + foundAt;
  }
}

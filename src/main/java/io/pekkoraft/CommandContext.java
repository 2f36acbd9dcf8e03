package io.pekkoraft;

/**
 * The position of a command in the log. It is the same on every peer, so a command handler may use
 * it, for example as a version number.
 */
public final class CommandContext {
  private final LogIndex index;
  private final Term term;

  private CommandContext(LogIndex index, Term term) {
    this.index = index;
    this.term = term;
  }

  /** Creates a context, for a test that calls a command handler directly. */
  public static CommandContext of(LogIndex index, Term term) {
    return new CommandContext(index, term);
  }

  /** The index of the command's entry. It grows with each command, but not always by 1. */
  public LogIndex index() {
    return index;
  }

  /** The term of the leader that has appended the entry. */
  public Term term() {
    return term;
  }
}

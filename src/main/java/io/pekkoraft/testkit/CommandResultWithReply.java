package io.pekkoraft.testkit;

import java.util.Queue;

/** The result of a command with a {@code replyTo}. */
public final class CommandResultWithReply<Command, Event, State, Reply>
    extends CommandResult<Command, Event, State> {
  private final Queue<Reply> replies;

  CommandResultWithReply(CommandResult<Command, Event, State> result, Queue<Reply> replies) {
    super(result.command(), result.events(), result.state());
    this.replies = replies;
  }

  /** The first reply. This method does not wait for a reply from another actor. */
  public Reply reply() {
    if (hasNoReply()) {
      throw new AssertionError(command() + " has got no reply.");
    }
    return replies.element();
  }

  /** The first reply, which must be an instance of {@code type}. */
  public <R extends Reply> R replyOfType(Class<R> type) {
    return requireType(type, reply());
  }

  /** Whether no reply has arrived so far. */
  public boolean hasNoReply() {
    return replies.isEmpty();
  }
}

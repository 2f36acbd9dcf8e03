package io.pekkoraft;

import java.util.List;

/**
 * A state machine for tests whose commands publish values to subscribers. Its state is the number
 * of texts that have been posted.
 */
public final class PublishingMachine extends StateMachine<PublishingMachine.Count> {
  public record Count(long texts) implements CborSerializable {}

  /** Publishes a {@link Posted} for each text, and then the new {@link Count} if there is any. */
  public record Post(int id, List<String> texts) implements Command<Long>, CborSerializable {
    public static Post of(String... texts) {
      return new Post(0, List.of(texts));
    }
  }

  /** Publishes a valid value and one without a serializer. */
  public record PostUnserializable() implements Command<Long>, CborSerializable {}

  public record GetCount() implements Query<Long>, CborSerializable {}

  public record Posted(String text) implements CborSerializable {}

  private record Unserializable() {}

  @Override
  public Count emptyState() {
    return new Count(0);
  }

  @Override
  public CommandHandler<Count> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Post.class, this::onPost)
        .onCommand(
            PostUnserializable.class,
            (count, post) ->
                Effect()
                    .persist(new Count(count.texts() + 1))
                    .thenPublish(new Posted("refused"))
                    .thenPublish(new Unserializable())
                    .thenReply(count.texts() + 1))
        .build();
  }

  private Effect<Long, Count> onPost(Count before, Post post) {
    var count = new Count(before.texts() + post.texts().size());
    var effect = Effect().persist(count);
    for (var text : post.texts()) {
      effect = effect.thenPublish(new Posted(text));
    }
    return (post.texts().isEmpty() ? effect : effect.thenPublish(count)).thenReply(count.texts());
  }

  @Override
  public QueryHandler<Count> queryHandler() {
    return newQueryHandlerBuilder().onQuery(GetCount.class, (count, get) -> count.texts()).build();
  }
}

package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.eventstore.Feed;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The source or the target of a migration. Thread-safe for different persistence ids. */
public interface Storage {
  /** Each persistence id once. Like {@link #read}, the stream loads one page at a time. */
  Stream<String> ids();

  /** The items of an id, in their order. */
  Stream<Item> read(String id);

  /** Why {@link #write} would refuse the item, and what to do; empty if the item fits. */
  Optional<String> refusal(String id, Item item);

  /** Adds the next items of an id. If it fails, it has added a prefix of them. */
  void write(String id, List<Item> items);

  /** The offset after all that is stored, for a query by tag. */
  ProjectionOffset endOf(Feed feed);

  /** The columns {@code current_offset} and {@code manifest} of Pekko Projection's table. */
  record ProjectionOffset(String value, String manifest) {}
}

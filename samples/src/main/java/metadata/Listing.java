package metadata;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.javadsl.RaftClient;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import metadata.Protocol.Changed;
import metadata.Protocol.Entry;
import metadata.Protocol.Event;
import metadata.Protocol.Mark;
import metadata.Protocol.Page;
import metadata.Protocol.Range;
import metadata.Protocol.Written;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * All entries with a prefix, exactly as they were at one revision. To keep a cache up to date,
 * subscribe to the prefix after that revision.
 */
public record Listing(SortedMap<String, Entry> entries, LogIndex revision) {
  /**
   * Reads the entries page by page, and blocks until it has all of them.
   *
   * <p>Each page shows another moment, so a key that moves to an earlier page would be missed. The
   * method therefore ends with a {@link Mark}, and applies the changes between the first page and
   * the mark. The servers keep nothing for a reader. If they have already discarded these changes,
   * the method fails with {@code SubscriptionFailed} as the cause.
   */
  public static Listing read(ActorSystem<?> system, RaftClient client, String prefix) {
    IndexedResult<Page> first = join(client.readWithIndex(new Range(prefix, prefix)));
    SortedMap<String, Entry> entries = new TreeMap<>();
    Page page = first.result();
    page.entries().forEach(entry -> entries.put(entry.key(), entry));
    if (page.next().isEmpty()) {
      return new Listing(entries, first.index());
    }
    while (page.next().isPresent()) {
      page = join(client.read(new Range(prefix, page.next().get())));
      page.entries().forEach(entry -> entries.put(entry.key(), entry));
    }
    LogIndex mark = LogIndex.of(join(client.propose(new Mark(prefix))));
    join(
        client
            .subscribe(Event.class, Keys.prefix(prefix), first.index())
            .takeWhile(notification -> mark.isAfter(notification.index()))
            .mapConcat(Notification::values)
            .collectType(Changed.class)
            .runForeach(
                change ->
                    entries.compute(
                        change.key(), (_, _) -> change instanceof Written it ? it.entry() : null),
                system));
    return new Listing(entries, mark);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}

package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;

/**
 * An actor that replays a range of events from any Pekko Persistence journal, and then stops. A
 * Raft peer uses it to read a part of its log back from its journal.
 *
 * <p>The recovery of a persistent actor is not suitable for this purpose. Without a snapshot it
 * cannot start at a given sequence number, and the journal fills the actor's mailbox as fast as it
 * can read. This actor requests one page of events at a time instead.
 */
public final class JournalReplay extends AbstractActorWithTimers {
  private static final long PAGE_BYTES = 1024 * 1024;
  private static final int FIRST_PAGE_EVENTS = 16;
  private static final int MAX_PAGE_EVENTS = 256;

  private final Range range;
  private final Listener listener;
  private final Duration pageTimeout;
  private final Set<String> writers = new TreeSet<>();
  private String writer = "";
  private long lastSequenceNr;

  /** The first sequence number of the next page, or 0 until the first event has been found. */
  private long nextPage;

  private long pageEvents = FIRST_PAGE_EVENTS;
  private long pageBytes;

  /**
   * The events to replay: the events of one persistence id with the sequence numbers {@code from}
   * through {@code to}, both inclusive. Deleted events are omitted.
   */
  public record Range(String journalPluginId, String persistenceId, long from, long to) {}

  /**
   * Receives the replayed events. The methods are called within the replaying actor. If {@link
   * #onEvent} or {@link #onCompleted} throws an exception, the replay fails.
   */
  public interface Listener {
    /** Handles the next event, and returns its approximate size in bytes. */
    long onEvent(long sequenceNr, Object event);

    void onCompleted();

    void onFailed(Throwable cause);
  }

  private record PageTimeout() {}

  private JournalReplay(Range range, Listener listener) {
    this.range = range;
    this.listener = listener;
    this.pageTimeout =
        Persistence.get(getContext().getSystem())
            .journalConfigFor(range.journalPluginId(), ConfigFactory.empty())
            .getDuration("recovery-event-timeout");
  }

  public static Props props(Range range, Listener listener) {
    return PortableActors.props(JournalReplay.class, () -> new JournalReplay(range, listener));
  }

  @Override
  public void preStart() {
    request(range.from(), range.to(), 1);
  }

  /**
   * Returns the initial behavior, which waits for the first event of the range that has not been
   * deleted. The actor then replays the range page by page, starting at that event.
   */
  @Override
  public Receive createReceive() {
    return receive(
        first -> nextPage = first.sequenceNr(),
        () -> {
          getContext().become(receive(this::onEvent, this::onPageEnd));
          requestNextPage();
        });
  }

  private Receive receive(Consumer<PersistentRepr> onEvent, Runnable onEnd) {
    return PortableReceive.builder()
        .match(
            JournalProtocol.ReplayedMessage.class,
            replayed -> failOnException(() -> onEvent.accept(replayed.persistent())))
        .match(JournalProtocol.RecoverySuccess.class, end -> failOnException(onEnd))
        .match(JournalProtocol.ReplayMessagesFailure.class, failure -> fail(failure.cause()))
        .match(
            PageTimeout.class,
            timeout ->
                fail(
                    new IllegalStateException(
                        "The journal has not replayed the next events of "
                            + range.persistenceId()
                            + " within "
                            + pageTimeout.toMillis()
                            + " ms. Check its disk or database, or increase "
                            + range.journalPluginId()
                            + ".recovery-event-timeout")))
        .build();
  }

  private void onEvent(PersistentRepr event) {
    // Detect events from concurrent writers. Pekko's replay filter makes a similar check, but it
    // sees only one page at a time.
    var isFormerWriter = !event.writerUuid().equals(writer) && !writers.add(event.writerUuid());
    if (isFormerWriter || event.sequenceNr() < lastSequenceNr) {
      throw new IllegalStateException(
          "Two processes have written the events of "
              + range.persistenceId()
              + " at the same time, near sequence number "
              + event.sequenceNr()
              + ". Replace the peer");
    }
    writer = event.writerUuid();
    lastSequenceNr = event.sequenceNr();
    pageBytes += listener.onEvent(event.sequenceNr(), event.payload());
  }

  private void onPageEnd() {
    var fittingEvents = pageEvents * PAGE_BYTES / Math.max(1, pageBytes);
    pageEvents = Math.max(1, Math.min(MAX_PAGE_EVENTS, fittingEvents));
    pageBytes = 0;
    requestNextPage();
  }

  private void requestNextPage() {
    if (nextPage == 0 || nextPage > range.to()) {
      listener.onCompleted();
      getContext().stop(getSelf());
      return;
    }
    var last = Math.min(range.to(), nextPage + pageEvents - 1);
    request(nextPage, last, Long.MAX_VALUE);
    nextPage = last + 1;
  }

  private void request(long from, long to, long maxEvents) {
    getTimers().startSingleTimer(PageTimeout.class, new PageTimeout(), pageTimeout);
    Persistence.get(getContext().getSystem())
        .journalFor(range.journalPluginId(), ConfigFactory.empty())
        .tell(
            new JournalProtocol.ReplayMessages(
                from, to, maxEvents, range.persistenceId(), getSelf()),
            getSelf());
  }

  private void failOnException(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void fail(Throwable cause) {
    listener.onFailed(cause);
    getContext().stop(getSelf());
  }
}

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
 * An actor that replays a range of events from any Pekko Persistence journal, and then stops. It
 * asks for one page of events at a time. The recovery of a persistent actor can't do this: it has
 * no lower bound without a snapshot, and the journal fills the actor's mailbox as fast as it can
 * read.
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

  /** The first sequence number of the next page; 0 until the first event has been found. */
  private long nextPage;

  private long pageEvents = FIRST_PAGE_EVENTS;
  private long pageBytes;

  /**
   * The events with the sequence numbers {@code from} through {@code to}, unless they are deleted.
   */
  public record Range(String journalPluginId, String persistenceId, long from, long to) {}

  /** Receives the events, within the replaying actor. An exception fails the replay. */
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
    return Props.create(JournalReplay.class, () -> new JournalReplay(range, listener));
  }

  @Override
  public void preStart() {
    request(range.from(), range.to(), 1);
  }

  /** Finds the first event that is not deleted. */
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
    return receiveBuilder()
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
    // Pekko's replay filter makes the same check, but only within a page.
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

package io.pekkoraft.internal.core.common.pekko;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.JournalProtocol.WriteMessages;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;
import scala.PartialFunction;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import scala.util.control.NonFatal;

/**
 * The base class of the journal plugins {@code ReplicatedJournal} and {@code EmbeddedJournal}. It
 * normally replies to a write directly from the thread that completes the write.
 *
 * <p>Pekko's {@code AsyncWriteJournal} would pass the result through a circuit breaker and a chain
 * of futures on the plugin's dispatcher. It would also delay the reply until the earlier writes of
 * all actors have completed, which cannot be turned off before Pekko 1.2. This class therefore
 * intercepts write requests, and leaves all other requests to Pekko.
 */
public abstract class DirectJournal extends PortableJournal {
  /**
   * The message with which an actor in Pekko 2 asks for a replay in batches. The protocol allows a
   * journal to ignore it, and this class does. Pekko would request each batch as a separate replay,
   * so the plugin could not notice that events were deleted between two batches, and the actor
   * would recover a wrong state.
   */
  private static final String BATCHING_REQUEST =
      "org.apache.pekko.persistence.JournalProtocol$ReplayMessagesWithBatching";

  /**
   * For each persistent actor with a write request in flight, a future that completes when the
   * actor's latest request has been answered. The reply to the actor's next request waits for that
   * future, because the actor matches replies to its persist handlers by their order.
   *
   * <p>An actor can send a request before its previous request has been fully answered, in at least
   * two ways. First, it may send the request as soon as it receives {@code
   * WriteMessagesSuccessful}, which is only the first of the messages that answer a request.
   * Second, that message does not say which incarnation of the actor it is for. A restarted actor
   * can therefore mistake a reply to its previous incarnation for its own, and then has two
   * requests in flight.
   */
  private final Map<ActorRef, CompletableFuture<Void>> unanswered = new ConcurrentHashMap<>();

  /**
   * Stores the writes of one persistent actor. This method is called within the plugin's actor.
   *
   * @param writes one or more writes, to whose events the event adapters have already been applied
   * @return for each write, the reason why it was rejected, or empty if it was stored
   */
  protected abstract CompletionStage<List<Optional<Exception>>> write(List<AtomicWrite> writes);

  /**
   * Records that a request has used up its sequence numbers, although it is rejected because an
   * event adapter has thrown an exception. Such writes are not passed to {@link #write}.
   *
   * @param writes all writes of the request, in order
   * @return a future for which the reply to the actor waits. If it fails, the request fails
   */
  protected abstract CompletionStage<?> onRejected(List<AtomicWrite> writes);

  /** Returns the reason why the recovery of an actor must fail, or empty if it may recover. */
  protected Optional<String> whyRefused(String persistenceId, ActorRef actor) {
    return Optional.empty();
  }

  @Override
  protected final Future<Iterable<Optional<Exception>>> writeMessages(
      Iterable<AtomicWrite> writes) {
    throw new IllegalStateException("A write has bypassed aroundReceive.");
  }

  @Override
  public final void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
    if (message instanceof WriteMessages request) {
      onWrite(request);
    } else if (message instanceof JournalProtocol.ReplayMessages request) {
      whyRefused(request.persistenceId(), request.persistentActor())
          .map(reason ->
              new JournalProtocol.ReplayMessagesFailure(new IllegalStateException(reason)))
          .ifPresentOrElse(
              failure -> request.persistentActor().tell(failure, self()),
              () -> super.aroundReceive(receive, message));
    } else if (!message.getClass().getName().equals(BATCHING_REQUEST)) {
      super.aroundReceive(receive, message);
    }
  }

  private void onWrite(WriteMessages request) {
    var result = start(request);
    var answered = new CompletableFuture<Void>();
    var earlier = unanswered.put(request.persistentActor(), answered);
    var inTurn = earlier == null ? result : earlier.thenCompose(done -> result);
    inTurn.whenComplete(
        TraceContext.wrap((rejections, failure) -> {
          reply(
              request,
              rejections,
              failure instanceof CompletionException && failure.getCause() != null
                  ? failure.getCause()
                  : failure);
          unanswered.remove(request.persistentActor(), answered);
          answered.complete(null);
        }));
  }

  private CompletionStage<? extends List<? extends Optional<? extends Throwable>>> start(
      WriteMessages request) {
    List<AtomicWrite> writes;
    try {
      writes = CollectionConverters.asJava(preparePersistentBatch(request.messages()));
    } catch (Throwable ofAdapter) {
      if (!NonFatal.apply(ofAdapter)) {
        throw ofAdapter;
      }
      var rejected =
          CollectionConverters.asJava(request.messages()).stream()
              .filter(AtomicWrite.class::isInstance)
              .map(AtomicWrite.class::cast)
              .toList();
      return onRejected(rejected)
          .thenApply(recorded -> Collections.nCopies(rejected.size(), Optional.of(ofAdapter)));
    }
    try {
      return writes.isEmpty() ? CompletableFuture.completedFuture(List.of()) : write(writes);
    } catch (Throwable e) {
      if (!NonFatal.apply(e)) {
        throw e;
      }
      return CompletableFuture.failedFuture(e);
    }
  }

  private static int writeCount(WriteMessages request) {
    return request.messages().count(AtomicWrite.class::isInstance);
  }

  private void reply(
      WriteMessages request,
      List<? extends Optional<? extends Throwable>> rejections,
      @Nullable Throwable failure) {
    var actor = request.persistentActor();
    var instance = request.actorInstanceId();
    actor.tell(
        failure == null
            ? JournalProtocol.WriteMessagesSuccessful$.MODULE$
            : new JournalProtocol.WriteMessagesFailed(failure, writeCount(request)),
        self());
    var answered = 0;
    for (var envelope : CollectionConverters.asJava(request.messages())) {
      if (envelope instanceof AtomicWrite write) {
        for (var event : CollectionConverters.asJava(write.payload())) {
          actor.tell(
              failure == null
                  ? outcome(event, rejections.get(answered), instance)
                  : new JournalProtocol.WriteMessageFailure(event, failure, instance),
              event.sender());
        }
        answered++;
        // The else branch handles Pekko's marker for a deferred handler, which is simply sent back.
      } else {
        actor.tell(
            new JournalProtocol.LoopMessageSuccess(envelope.payload(), instance),
            envelope.sender());
      }
    }
  }

  private static Object outcome(
      PersistentRepr event, Optional<? extends Throwable> rejection, int instance) {
    return rejection.isPresent()
        ? new JournalProtocol.WriteMessageRejected(event, rejection.get(), instance)
        : new JournalProtocol.WriteMessageSuccess(event, instance);
  }
}

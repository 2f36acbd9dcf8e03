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
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.jspecify.annotations.Nullable;
import scala.PartialFunction;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import scala.util.control.NonFatal;

/**
 * A journal plugin that answers a write from the thread that completes it. Pekko would pass the
 * result through a circuit breaker and a chain of futures on the plugin's dispatcher. Before 1.2,
 * it would also hold the reply until the earlier writes of all actors have ended.
 */
public abstract class DirectJournal extends AsyncWriteJournal {
  /**
   * Completes when an actor's latest request is answered. An actor matches replies to handlers by
   * their order. It sends its next request at the first reply, and after a restart it takes the
   * reply to its predecessor for that.
   */
  private final Map<ActorRef, CompletableFuture<Void>> unanswered = new ConcurrentHashMap<>();

  /**
   * Stores the writes of one actor. Called within the plugin's actor.
   *
   * @param writes at least one, with adapted events
   * @return for each write, why it was rejected; empty if it is stored
   */
  protected abstract CompletionStage<List<Optional<Exception>>> write(List<AtomicWrite> writes);

  /** Called for each write that a throwing event adapter keeps from {@link #write}, in order. */
  protected void onRejected(AtomicWrite write) {}

  @Override
  public final Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> writes) {
    throw new IllegalStateException("A write has bypassed aroundReceive.");
  }

  @Override
  public final void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
    if (message instanceof WriteMessages request) {
      onWrite(request);
    } else {
      super.aroundReceive(receive, message);
    }
  }

  private void onWrite(WriteMessages request) {
    var result = start(request);
    var answered = new CompletableFuture<Void>();
    var earlier = unanswered.put(request.persistentActor(), answered);
    var inTurn = earlier == null ? result : earlier.thenCompose(done -> result);
    inTurn.whenComplete(
        TraceContext.wrap(
            (rejections, failure) -> {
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
      for (var envelope : CollectionConverters.asJava(request.messages())) {
        if (envelope instanceof AtomicWrite write) {
          onRejected(write);
        }
      }
      return CompletableFuture.completedFuture(
          Collections.nCopies(writeCount(request), Optional.of(ofAdapter)));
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
      } else { // The marker of a deferred handler.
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

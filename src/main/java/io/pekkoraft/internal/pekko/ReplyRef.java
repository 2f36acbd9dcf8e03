package io.pekkoraft.internal.pekko;

import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.internal.InternalRecipientRef;
import org.apache.pekko.actor.typed.internal.adapter.ActorRefAdapter;
import org.apache.pekko.pattern.PromiseActorRef;
import scala.concurrent.ExecutionContext.parasitic$;
import scala.concurrent.Promise;
import scala.concurrent.Promise$;

/**
 * Receives one reply, also from another node. Unlike Pekko's ask pattern, it schedules no timer:
 * the caller has to {@link #stop} it if no reply arrives.
 */
public final class ReplyRef<R> {
  private final Promise<Object> reply = Promise$.MODULE$.apply();
  private final PromiseActorRef ref;

  /**
   * @param asked the local actor that gets the request
   */
  public ReplyRef(ActorRef<?> asked) {
    var recipient = (InternalRecipientRef<?>) asked;
    this.ref = new PromiseActorRef(recipient.provider(), reply, "", recipient.refPrefix());
  }

  /** The reference for the reply. It also accepts a {@code Status.Failure}. */
  public ActorRef<R> replyTo() {
    return ActorRefAdapter.apply(ref);
  }

  /** Passes the reply or the failure to {@code callback}, on the thread that delivers it. */
  public void whenComplete(BiConsumer<R, Throwable> callback) {
    reply
        .future()
        .onComplete(
            outcome -> {
              @SuppressWarnings("unchecked") // Only the reply is sent to the reference.
              var received = (R) outcome.getOrElse(() -> null);
              callback.accept(received, outcome.isSuccess() ? null : outcome.failed().get());
              return null;
            },
            parasitic$.MODULE$);
  }

  public void stop() {
    ref.stop();
  }
}

package io.pekkoraft.internal.common.pekko;

import java.security.SecureRandom;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.InternalActorRef;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.internal.InternalRecipientRef;
import org.apache.pekko.actor.typed.internal.adapter.ActorRefAdapter;
import org.apache.pekko.pattern.PromiseActorRef;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext.parasitic$;
import scala.concurrent.Promise;
import scala.concurrent.Promise$;

/**
 * Receives one reply, also from another node. Unlike Pekko's ask pattern, it schedules no timer:
 * the caller has to {@link #stop} it if no reply arrives.
 */
public final class ReplyRef<R> {
  /** Makes the names differ from those of other nodes, and of earlier starts of this node. */
  private static final String NAME_PREFIX =
      Long.toUnsignedString(new SecureRandom().nextLong(), Character.MAX_RADIX);

  private static final ThreadLocal<@Nullable Redirection> REDIRECTION = new ThreadLocal<>();

  private final Promise<Object> reply = Promise$.MODULE$.apply();
  private final PromiseActorRef ref;

  /** The path that a reference shows to the serializer on this thread. */
  private record Redirection(PromiseActorRef ref, ActorPath alias) {}

  /**
   * @param asked the local actor that gets the request
   */
  public ReplyRef(ActorRef<?> asked) {
    var recipient = (InternalRecipientRef<?>) asked;
    this.ref =
        new PromiseActorRef(
            recipient.provider(),
            reply,
            "",
            NAME_PREFIX + recipient.provider().getDefaultAddress().hashCode());
  }

  /** The reference for the reply. It also accepts a {@code Status.Failure}. */
  public ActorRef<R> replyTo() {
    return ActorRefAdapter.apply(new RedirectableRef());
  }

  /** The last element of the reference's path. The path is created at its first use. */
  public String name() {
    return ref.path().name();
  }

  /**
   * Serializes a message so that it contains a {@link ReplyProxy} instead of this reference when
   * {@code node} reads it. This works with any serializer: it writes a path on that node, under
   * which the proxy will be registered.
   */
  public <T> T serializeFor(Address node, Supplier<T> serializer) {
    REDIRECTION.set(new Redirection(ref, pathAt(node, name())));
    try {
      return serializer.get();
    } finally {
      REDIRECTION.set(null);
    }
  }

  static ActorPath pathAt(Address node, String name) {
    return new RootActorPath(node, "/").child("temp").child(name);
  }

  /**
   * Delivers a reply or a {@code Status.Failure}. After the first one, they become dead letters.
   */
  public void complete(Object outcome) {
    ref.tell(outcome, org.apache.pekko.actor.ActorRef.noSender());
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

  private final class RedirectableRef extends ForwardingRef {
    @Override
    InternalActorRef target() {
      return ref;
    }

    @Override
    public ActorPath path() {
      var current = REDIRECTION.get();
      return current != null && current.ref() == ref ? current.alias() : ref.path();
    }

    @Override
    public boolean isLocal() {
      return true;
    }
  }
}

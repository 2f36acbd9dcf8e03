package io.pekkoraft.internal.common.pekko;

import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefProvider;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.InternalActorRef;

/**
 * Takes the place of another node's {@link ReplyRef} in a deserialized message, and intercepts the
 * reply. It has the path of the original, so a copy that is stored or sent to a third node refers
 * to the original.
 */
public final class ReplyProxy extends ForwardingRef {
  private final ActorRefProvider provider;
  private final ActorPath path;
  private final Predicate<Object> interceptor;

  private ReplyProxy(ActorRefProvider provider, ActorPath path, Predicate<Object> interceptor) {
    this.provider = provider;
    this.path = path;
    this.interceptor = interceptor;
  }

  /**
   * Deserializes a message that was written in {@link ReplyRef#serializeFor}.
   *
   * @param origin the node of the original
   * @param name see {@link ReplyRef#name}
   * @param interceptor returns whether it takes a reply. Other replies travel over Pekko's remoting
   */
  public static <T> T deserialize(
      ExtendedActorSystem system,
      Address origin,
      String name,
      Predicate<Object> interceptor,
      Supplier<T> deserializer) {
    var provider = system.provider();
    var alias = provider.tempContainer().path().child(name);
    provider.registerTempActor(
        new ReplyProxy(provider, ReplyRef.pathAt(origin, name), interceptor), alias);
    try {
      return deserializer.get();
    } finally {
      provider.unregisterTempActor(alias);
    }
  }

  @Override
  public void $bang(Object message, ActorRef sender) {
    if (!interceptor.test(message)) {
      super.$bang(message, sender);
    }
  }

  @Override
  InternalActorRef target() {
    return (InternalActorRef) provider.resolveActorRef(path());
  }

  @Override
  public ActorPath path() {
    return path;
  }

  /** This also keeps the proxy out of Pekko's cache of resolved paths. */
  @Override
  public boolean isLocal() {
    return false;
  }
}

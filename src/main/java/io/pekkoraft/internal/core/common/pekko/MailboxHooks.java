package io.pekkoraft.internal.core.common.pekko;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Version;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.dispatch.MailboxType;

/**
 * Checks that certain internal actors of Pekko use the custom mailboxes of this library, such as
 * {@link RecoveryPermitMailbox}.
 *
 * <p>The configuration assigns these mailboxes by the private names of the actors. If a release of
 * Pekko renamed such an actor, the assignment would be ignored silently. Each mailbox type
 * therefore calls {@link #confirm} when Pekko creates the mailbox, and a check at the start of a
 * node calls {@link #require}. This class is thread-safe.
 */
public final class MailboxHooks implements Extension {
  private static final AbstractExtensionId<MailboxHooks> ID =
      new AbstractExtensionId<>() {
        @Override
        public MailboxHooks createExtension(ExtendedActorSystem system) {
          return new MailboxHooks();
        }
      };

  private final Map<Class<?>, CompletableFuture<Boolean>> uses = new ConcurrentHashMap<>();

  private MailboxHooks() {}

  /** Records that Pekko has created a mailbox of this type. */
  public static void confirm(ActorSystem system, MailboxType type) {
    useOf(system, type.getClass()).complete(true);
  }

  /**
   * Waits until Pekko has created a mailbox of the given type for an actor that it is starting. The
   * wait is limited to {@code pekko.actor.creation-timeout}.
   *
   * @param harm a description of what could happen without the mailbox, for the error message
   * @throws IllegalStateException if no mailbox of this type was created in time
   */
  public static void require(ActorSystem system, Class<? extends MailboxType> type, String harm) {
    var millis = system.settings().CreationTimeout().duration().toMillis();
    if (!useOf(system, type).completeOnTimeout(false, millis, TimeUnit.MILLISECONDS).join()) {
      throw new IllegalStateException(
          "Pekko "
              + Version.current()
              + " has not used the "
              + type.getSimpleName()
              + " of Pekko Raft, so "
              + harm
              + ". Keep the library's entries in pekko.actor.deployment, and use a version of Pekko"
              + " that docs/reference/dependencies.md lists.");
    }
  }

  private static CompletableFuture<Boolean> useOf(ActorSystem system, Class<?> type) {
    return ID.get(system).uses.computeIfAbsent(type, unused -> new CompletableFuture<>());
  }
}

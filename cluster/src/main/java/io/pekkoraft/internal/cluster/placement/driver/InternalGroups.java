package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Creates the kinds of {@link RaftGroup} that only the library may create. Java has no visibility
 * between "package" and "public", and a public factory would appear in each user's code completion.
 * The two factories are therefore private, and this class calls them through method handles.
 */
public final class InternalGroups {
  private static final MethodHandle LOCATED =
      factory("located", ActorSystem.class, String.class, RaftSettings.class);
  private static final MethodHandle PLACED =
      factory("placed", ActorSystem.class, String.class, RaftSettings.class, Supplier.class);

  private InternalGroups() {}

  /**
   * Returns a client for a group whose peers this node looks up when they are needed, for example
   * through a {@code PeerLocator}.
   */
  public static RaftGroup located(ActorSystem<?> system, String name, RaftSettings settings) {
    return call(LOCATED, system, name, settings);
  }

  /**
   * Returns the client that the application uses for a machine group, which is a Raft group that
   * {@code ClusterRaft} runs for a state machine of the application. The library, not the
   * application, chooses the members of such a group.
   *
   * @param whyClosed returns the reason why the group must not receive requests now, or empty if it
   *     may. It is called repeatedly, because its result may change
   */
  public static RaftGroup placed(
      ActorSystem<?> system,
      String name,
      RaftSettings settings,
      Supplier<Optional<String>> whyClosed) {
    return call(PLACED, system, name, settings, whyClosed);
  }

  private static MethodHandle factory(String name, Class<?>... parameters) {
    try {
      return MethodHandles.privateLookupIn(RaftGroup.class, MethodHandles.lookup())
          .findStatic(RaftGroup.class, name, MethodType.methodType(RaftGroup.class, parameters));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("RaftGroup has no factory " + name + " with these parameters.", e);
    }
  }

  private static RaftGroup call(MethodHandle factory, Object... arguments) {
    try {
      return (RaftGroup) factory.invokeWithArguments(arguments);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new UndeclaredThrowableException(e);
    }
  }
}

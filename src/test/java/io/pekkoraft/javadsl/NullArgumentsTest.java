package io.pekkoraft.javadsl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Command;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.MembershipChange;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the public entry points reject null for every argument, as their {@code NullMarked}
 * annotation declares.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NullArgumentsTest {
  private static final Set<PeerId> PEERS = PeerId.setOf("p1");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  /** A valid argument for each type of parameter, and an instance of each entry point. */
  private final Map<Class<?>, Object> validValues =
      Map.ofEntries(
          Map.entry(ActorSystem.class, kit.system()),
          Map.entry(String.class, "group"),
          Map.entry(PeerId.class, PeerId.of("p1")),
          Map.entry(Address.class, new Address("raft", "shop", "127.0.0.1", 1)),
          Map.entry(Set.class, PEERS),
          Map.entry(List.class, List.of("127.0.0.1:1")),
          Map.entry(Keys.class, Keys.all()),
          Map.entry(ActorContext.class, contextOfAnActor()),
          Map.entry(Map.class, Map.of()),
          Map.entry(Supplier.class, (Supplier<?>) SumMachine::new),
          Map.entry(RaftSettings.class, RaftSettings.create(kit.system())),
          Map.entry(Command.class, new SumMachine.Add(1)),
          Map.entry(Query.class, new SumMachine.Get()),
          Map.entry(ReadConsistency.class, ReadConsistency.linearizable()),
          Map.entry(Class.class, Object.class),
          Map.entry(Function.class, Function.identity()),
          Map.entry(LogIndex.class, LogIndex.ZERO),
          Map.entry(Duration.class, Duration.ZERO),
          Map.entry(int.class, 0),
          Map.entry(
              MembershipChange.class,
              new MembershipChange(PeerId.setOf(), PeerId.setOf(), PeerId.setOf(), LogIndex.ZERO)),
          Map.entry(RaftGroup.class, RaftGroup.of(kit.system(), "group", PEERS)),
          Map.entry(RaftAdmin.class, RaftGroup.of(kit.system(), "group", PEERS).admin()),
          Map.entry(
              RaftClient.class, RaftClient.start(RaftGroup.of(kit.system(), "group", PEERS))));

  private ActorContext<?> contextOfAnActor() {
    var context = new CompletableFuture<ActorContext<?>>();
    kit.spawn(
        Behaviors.setup(own -> {
          context.complete(own);
          return Behaviors.empty();
        }));
    return context.join();
  }

  static Stream<Arguments> parameters() {
    return Stream.of(
            Raft.class,
            RaftGroup.class,
            RaftAdmin.class,
            RaftClient.class,
            MembershipChange.class,
            ReadConsistency.class)
        .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
        .filter(method -> Modifier.isPublic(method.getModifiers()))
        .filter(method -> !method.getName().equals("equals"))
        .flatMap(method ->
            IntStream.range(0, method.getParameterCount())
                .filter(i -> !method.getParameterTypes()[i].isPrimitive())
                .mapToObj(i -> Arguments.of(method, method.getParameters()[i].getName(), i)));
  }

  @ParameterizedTest(name = "{1} of {0}")
  @MethodSource("parameters")
  @DisplayName("a null argument causes a NullPointerException that names the parameter")
  void namesTheArgument(Method method, String name, int position) {
    var types = method.getParameterTypes();
    assertThat(validValues).containsKeys(types);
    var arguments = Arrays.stream(types).map(validValues::get).toArray();
    arguments[position] = null;
    assertThatThrownBy(() -> method.invoke(validValues.get(method.getDeclaringClass()), arguments))
        .isInstanceOf(InvocationTargetException.class)
        .cause()
        .isInstanceOf(NullPointerException.class)
        .message()
        .containsPattern("\\b" + name + "\\b");
  }
}

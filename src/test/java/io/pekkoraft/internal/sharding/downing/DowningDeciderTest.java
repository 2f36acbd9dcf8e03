package io.pekkoraft.internal.sharding.downing;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.DownUnreachable;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.KeepAll;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.TooFewReachable;
import io.pekkoraft.internal.sharding.downing.DowningDecider.MemberView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DowningDeciderTest {
  private static final long TIMEOUT_NANOS = 5;

  private static Address address(int number) {
    return new Address("pekko", "shop", "10.0.0." + number, 7400);
  }

  private static UniqueAddress node(int number) {
    return UniqueAddress.apply(address(number), 100L + number);
  }

  private static SortedSet<Address> addresses(Integer... numbers) {
    var all = new TreeSet<>(DowningDecider.BY_ADDRESS);
    Arrays.stream(numbers).map(DowningDeciderTest::address).forEach(all::add);
    return all;
  }

  private static DowningDecider deciderOn(int self) {
    return new DowningDecider(node(self), TIMEOUT_NANOS, () -> false);
  }

  /** Creates the members 1, 2 and so on from their states; a leading minus means unreachable. */
  private static List<MemberView> members(String states) {
    var all = states.split(" ");
    return IntStream.range(0, all.length).mapToObj(i -> member(i + 1, all[i])).toList();
  }

  private static MemberView member(int number, String state) {
    var isUnreachable = state.startsWith("-");
    return new MemberView(
        node(number), status(isUnreachable ? state.substring(1) : state), !isUnreachable, true);
  }

  private static MemberStatus status(String state) {
    return switch (state) {
      case "up" -> MemberStatus.up();
      case "joining" -> MemberStatus.joining();
      case "weaklyUp" -> MemberStatus.weaklyUp();
      case "leaving" -> MemberStatus.leaving();
      case "exiting" -> MemberStatus.exiting();
      case "down" -> MemberStatus.down();
      default -> throw new IllegalArgumentException(state);
    };
  }

  private static DowningDecision decideAfterTimeout(DowningDecider downingDecider, String states) {
    downingDecider.decide(members(states), 0);
    return downingDecider.decide(members(states), TIMEOUT_NANOS);
  }

  @Test
  @DisplayName("nodes without a store do not count towards the majority")
  void nodesWithoutStoreDoNotCount() {
    var members = new ArrayList<>(members("up up -up joining"));
    for (var number = 5; number <= 9; number++) {
      members.add(
          new MemberView(
              node(number),
              MemberStatus.up(),
              /* isReachable= */ false,
              /* mayHaveStore= */ false));
    }
    var downingDecider = deciderOn(1);
    downingDecider.decide(members, 0);
    assertThat(downingDecider.decide(members, TIMEOUT_NANOS))
        .isEqualTo(new DownUnreachable(addresses(3, 5, 6, 7, 8, 9), addresses(4)));
  }

  @ParameterizedTest(name = "{0}")
  @DisplayName("an unreachable member is downed when a node is waiting and a majority is reachable")
  @CsvSource({
    "up -down -up,              3",
    "up joining up -up,         4",
    "up up -up weaklyUp,        3",
    "up joining joining -up -up,4 5",
    "up leaving -up -down,      3",
    "up -down up -joining,      4",
    "up -down -leaving,         3",
    "up -down -up exiting,      3",
    "up -down up up -up -up,    5 6"
  })
  void downsUnreachable(String states, String unreachable) {
    var numbers =
        Arrays.stream(unreachable.split(" ")).map(Integer::valueOf).toArray(Integer[]::new);
    assertThat(decideAfterTimeout(deciderOn(1), states))
        .isInstanceOfSatisfying(
            DownUnreachable.class,
            decision -> assertThat(decision.unreachable()).isEqualTo(addresses(numbers)));
  }

  @ParameterizedTest(name = "{0}")
  @DisplayName("a node that may be in the minority downs no member")
  @CsvSource({
    "up joining -up -up,        2, 4",
    "up -down -up -up,          2, 4",
    "up -down -up -up -up,      2, 5",
    "up joining -up -up -up,    2, 5",
    "up -down -up -joining,     2, 4"
  })
  void minorityDownsNoMember(String states, int reachable, int total) {
    assertThat(decideAfterTimeout(deciderOn(1), states))
        .isInstanceOfSatisfying(
            TooFewReachable.class,
            decision -> {
              assertThat(decision.reachable()).isEqualTo(reachable);
              assertThat(decision.total()).isEqualTo(total);
            });
  }

  @ParameterizedTest(name = "{0}")
  @DisplayName("no member is downed unless an unreachable member blocks a waiting node")
  @CsvSource({
    "up up -up",
    "up -up -up",
    "up up -joining",
    "up up -weaklyUp",
    "up joining up",
    "up -down up",
    "up -down -down",
    "up joining -exiting"
  })
  void noNodeIsBlocked(String states) {
    assertThat(decideAfterTimeout(deciderOn(1), states)).isEqualTo(new KeepAll());
  }

  @Test
  @DisplayName("of the reachable members that are up, the one with the lowest address decides")
  void lowestAddressDecides() {
    assertThat(decideAfterTimeout(deciderOn(2), "-up up joining up"))
        .isInstanceOf(DownUnreachable.class);
    assertThat(decideAfterTimeout(deciderOn(4), "-up up joining up")).isEqualTo(new KeepAll());
    assertThat(decideAfterTimeout(deciderOn(3), "-up up joining up")).isEqualTo(new KeepAll());
    assertThat(decideAfterTimeout(deciderOn(2), "leaving up joining -up"))
        .isInstanceOf(DownUnreachable.class);
    assertThat(decideAfterTimeout(deciderOn(1), "leaving up joining -up")).isEqualTo(new KeepAll());
  }

  @Test
  @DisplayName(
      "a node that waits for the shard coordinator downs members after the timeout, even if it"
          + " does not have the lowest address")
  void nodeWaitingForCoordinatorDecides() {
    var isNeeded = new AtomicBoolean(true);
    var downingDecider = new DowningDecider(node(3), TIMEOUT_NANOS, isNeeded::get);
    assertThat(downingDecider.decide(members("-up up up"), 0)).isEqualTo(new KeepAll());

    // The timeout restarts, because the node stops waiting for a moment.
    isNeeded.set(false);
    assertThat(downingDecider.decide(members("-up up up"), 5)).isEqualTo(new KeepAll());
    isNeeded.set(true);
    assertThat(downingDecider.decide(members("-up up up"), 6)).isEqualTo(new KeepAll());
    assertThat(downingDecider.decide(members("-up up up"), 10)).isEqualTo(new KeepAll());

    // After the timeout, the node still has to be up and to reach a majority.
    assertThat(downingDecider.decide(members("-up up leaving"), 11)).isEqualTo(new KeepAll());
    assertThat(downingDecider.decide(members("-up -up up"), 11))
        .isEqualTo(new TooFewReachable(addresses(1), addresses(3), 1, 3));
    assertThat(downingDecider.decide(members("-up up up"), 11))
        .isEqualTo(new DownUnreachable(addresses(1), addresses(3)));
  }

  @Test
  @DisplayName("a member is not downed before the downing timeout has expired")
  void waitsForTimeout() {
    var downingDecider = deciderOn(1);
    assertThat(downingDecider.decide(members("up up -up"), 0)).isEqualTo(new KeepAll());
    assertThat(downingDecider.decide(members("up -down -up"), 100)).isEqualTo(new KeepAll());
    assertThat(downingDecider.decide(members("up -down -up"), 104)).isEqualTo(new KeepAll());
    assertThat(downingDecider.decide(members("up -down -up"), 105))
        .isEqualTo(new DownUnreachable(addresses(3), addresses(2)));
  }

  @Test
  @DisplayName(
      "the downing timeout restarts if, in between, no node was waiting or the member was"
          + " reachable")
  void timeoutRestarts() {
    for (var meanwhile : List.of("up up up -up", "up joining up up")) {
      var downingDecider = deciderOn(1);
      downingDecider.decide(members("up joining up -up"), 0);
      assertThat(downingDecider.decide(members(meanwhile), 3)).isEqualTo(new KeepAll());
      assertThat(downingDecider.decide(members("up joining up -up"), 6)).isEqualTo(new KeepAll());
      assertThat(downingDecider.decide(members("up joining up -up"), 10)).isEqualTo(new KeepAll());
      assertThat(downingDecider.decide(members("up joining up -up"), 11))
          .isInstanceOf(DownUnreachable.class);
    }
  }

  @Test
  @DisplayName("a member that became unreachable later gets its own full downing timeout")
  void timeoutIsPerMember() {
    var downingDecider = deciderOn(1);
    downingDecider.decide(members("up joining up up -up"), 0);
    downingDecider.decide(members("up joining up -up -up"), 4);
    assertThat(downingDecider.decide(members("up joining up -up -up"), 5))
        .isEqualTo(new DownUnreachable(addresses(5), addresses(2)));
    assertThat(downingDecider.decide(members("up joining up -up -down"), 6))
        .isEqualTo(new KeepAll());
    assertThat(downingDecider.decide(members("up joining up -up -down"), 9))
        .isEqualTo(new DownUnreachable(addresses(4), addresses(2)));
  }

  @Test
  @DisplayName("a downed member counts neither as a waiting node nor towards the majority")
  void alreadyDowned() {
    var downingDecider = deciderOn(1);
    assertThat(decideAfterTimeout(downingDecider, "up joining up -up -up"))
        .isInstanceOf(DownUnreachable.class);
    // Before the downed members 4 and 5 are removed, members 2 and 3 become unreachable.
    downingDecider.decide(members("up -joining -up -down -down"), 10);
    assertThat(downingDecider.decide(members("up -joining -up -down -down"), 20))
        .isEqualTo(new KeepAll());
    downingDecider.decide(members("up joining -up -down -down"), 30);
    assertThat(downingDecider.decide(members("up joining -up -down -down"), 40))
        .isEqualTo(new DownUnreachable(addresses(3), addresses(2)));
  }

  @Test
  @DisplayName("a restarted node and its earlier membership count as one node")
  void restartedNodeCountsOnce() {
    var members =
        List.of(
            member(1, "up"),
            new MemberView(
                UniqueAddress.apply(address(2), 1L),
                MemberStatus.down(),
                /* isReachable= */ false,
                /* mayHaveStore= */ true),
            new MemberView(
                UniqueAddress.apply(address(2), 2L),
                MemberStatus.joining(),
                /* isReachable= */ true,
                /* mayHaveStore= */ true),
            member(3, "-up"),
            member(4, "-up"));
    var downingDecider = deciderOn(1);
    downingDecider.decide(members, 0);
    assertThat(downingDecider.decide(members, TIMEOUT_NANOS))
        .isEqualTo(new TooFewReachable(addresses(3, 4), addresses(2), 2, 4));
  }
}

package io.pekkoraft.network;

import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** A follower of a key-value group catches up 24 MiB over slow links. */
final class SlowLinkScenario {
  private static final int MIB = 1 << 20;
  private static final int VALUES = 24;

  private SlowLinkScenario() {}

  public static void main(String[] arguments) throws Exception {
    var network = new Network(arguments[0]);
    var all = network.start(3);
    for (var host : all) {
      host.awaitReady();
    }
    var last = all.get(2);
    last.measureRestart("one plain group", () -> put(last, "x"));
    for (var megabits : List.of(100, 16)) {
      catchUp(network, last, last.others(all), megabits);
    }
  }

  private static void catchUp(Network network, Host follower, List<Host> others, int megabits)
      throws Exception {
    network.cut(List.of(follower), others);
    network.lasts(1);
    for (var i = 0; i < VALUES; i++) {
      awaitUntil(() -> put(others.get(0), "x".repeat(MIB)));
    }
    follower.limitInbound(megabits);
    var before = status(others.get(0));
    var bytesBefore = follower.receivedBytes();
    var began = System.nanoTime();

    network.heal();
    var after =
        awaitValue(
            () -> status(follower),
            status -> status.path("commitIndex").asLong() >= before.get("commitIndex").asLong());

    var seconds = Network.secondsSince(began);
    var needed = 8e-6 * VALUES * MIB / megabits;
    var sent = (follower.receivedBytes() - bytesBefore) / (double) MIB;
    Network.report(
        "%d MiB at %d Mbit/s: %.1f s (the link needs %.1f s), %.1f MiB sent",
        VALUES, megabits, seconds, needed, sent);
    assertThat(sent).isLessThan(1.5 * VALUES);
    assertThat(seconds).isLessThan(3 + 3 * needed);
    assertThat(after.get("term")).as("the term").isEqualTo(before.get("term"));
  }

  private static boolean put(Host host, String value) {
    return host.send("PUT", "/kv/key", value).join().status() / 100 == 2;
  }

  private static JsonNode status(Host host) {
    return host.poll("/raft/status?peer=" + host).json();
  }
}

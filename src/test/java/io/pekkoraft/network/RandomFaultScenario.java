package io.pekkoraft.network;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Five nodes under load, with one fault at a time. The arguments are a directory, seconds and a
 * seed.
 */
final class RandomFaultScenario {
  private static final int PERIOD_SECONDS = 15;
  private static final int FAULT_SECONDS = 8;

  private enum Fault {
    KILL,
    PAUSE,
    SILENT_HOST,
    CUT_LINK
  }

  private RandomFaultScenario() {}

  public static void main(String[] arguments) throws Exception {
    var network = new Network(arguments[0]);
    var faults = Integer.parseInt(arguments[1]) / PERIOD_SECONDS;
    var random = new Random(Long.parseLong(arguments[2]));
    Network.report("seed %s", arguments[2]);
    var all = network.start(5, "--sharding");
    Host.awaitBalanced(all);
    new Sales().awaitServing(all);
    var clients = new RetryingClients(all, random.nextLong());
    try {
      var kinds = Arrays.asList(Fault.values());
      var victims = new ArrayList<>(all);
      for (var i = 0; i < faults; i++) {
        if (i % kinds.size() == 0) {
          Collections.shuffle(kinds, random);
        }
        Collections.shuffle(victims, random);
        inject(network, kinds.get(i % kinds.size()), victims);
      }
    } finally {
      clients.stop();
    }
    clients.requireLinearizable();
    all.forEach(Host::requireNoExit);
    Network.report("%d faults: linearizable, and no process has ended by itself", faults);
  }

  private static void inject(Network network, Fault fault, List<Host> victims) throws Exception {
    var host = victims.get(0);
    Network.report("%s %s", fault, victims.subList(0, fault == Fault.CUT_LINK ? 2 : 1));
    Runnable end =
        switch (fault) {
          case KILL -> {
            host.restart();
            yield () -> {};
          }
          case PAUSE -> {
            host.signal("STOP");
            yield () -> host.signal("CONT");
          }
          case SILENT_HOST -> {
            host.unplug();
            yield host::plugIn;
          }
          case CUT_LINK -> {
            network.cut(List.of(host), List.of(victims.get(1)));
            yield network::heal;
          }
        };
    network.lasts(FAULT_SECONDS);
    end.run();
    network.lasts(PERIOD_SECONDS - FAULT_SECONDS);
    host.awaitReady(); // On a slow machine, a restart would overlap the next fault.
  }
}

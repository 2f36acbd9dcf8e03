package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A state machine that charges a fee, and whose handler a test can make wrong on single peers. Each
 * answer is recorded with the fees of the state that gave it.
 */
final class Till {
  /** Changes the fees, by the rule of the peer that applies it. */
  record Charge(int id) implements Command<Long>, CborSerializable {}

  /** Changes the state equally on all peers, and returns the fees. */
  record Sell(int id) implements Command<Long>, CborSerializable {}

  record CountSales() implements Query<Long>, CborSerializable {}

  record Sold(int id) implements CborSerializable {}

  record Totals(long fees, long sales) implements CborSerializable {}

  static final long FEE = 5;

  private final Map<PeerId, LongSupplier> feeRules = new TreeMap<>();
  private final Set<Long> feesOfReads = new TreeSet<>();
  private long lastRandomFee = 1000;

  /** Runs a scenario on peers that are all correct at first. */
  static void run(long seed, int peers, String settings, BiConsumer<Cluster, Till> scenario) {
    Simulation.of(() -> machine(() -> FEE, _ -> {}))
        .seed(seed)
        .peers(peers)
        .settings(settings)
        .run(cluster -> {
          cluster.oracles().tolerateDivergence();
          var till = new Till();
          for (var id : cluster.peers()) {
            LongSupplier fee = () -> till.feeRules.getOrDefault(id, () -> FEE).getAsLong();
            cluster.deploy(id, () -> machine(fee, till.feesOfReads::add));
          }
          cluster.awaitLeader();
          scenario.accept(cluster, till);
        });
  }

  private static StateMachine<Totals> machine(LongSupplier fee, Consumer<Long> onRead) {
    return new StateMachine<>() {
      @Override
      public Totals emptyState() {
        return new Totals(0, 0);
      }

      @Override
      public CommandHandler<Totals> commandHandler() {
        return newCommandHandlerBuilder()
            .onCommand(
                Charge.class,
                (totals, _) -> {
                  var fees = totals.fees() + fee.getAsLong();
                  return Effect().persist(new Totals(fees, totals.sales())).thenReply(fees);
                })
            .onCommand(
                Sell.class,
                (totals, sell) ->
                    Effect()
                        .persist(new Totals(totals.fees(), totals.sales() + 1))
                        .thenPublish(new Sold(sell.id()))
                        .thenReply(totals.fees()))
            .build();
      }

      @Override
      public QueryHandler<Totals> queryHandler() {
        return (totals, _) -> {
          onRead.accept(totals.fees());
          return totals.sales();
        };
      }
    };
  }

  /** Gives the peer a handler that charges another fee each time that it runs. */
  void makeNondeterministic(PeerId peer) {
    feeRules.put(peer, () -> ++lastRandomFee);
  }

  /** Gives the peer a changed handler, without a new version. */
  void setFee(PeerId peer, long fee) {
    feeRules.put(peer, () -> fee);
  }

  /** Returns the fees of the states that answer the requests which {@code requests} sends. */
  Set<Long> feesAnswering(Cluster cluster, Runnable requests) {
    feesOfReads.clear();
    var first = cluster.requests().size();
    requests.run();
    var fees = new TreeSet<>(feesOfReads);
    cluster.requests().stream()
        .skip(first)
        .filter(request -> !request.isRead() && request.outcome() == Request.Outcome.DONE)
        .forEach(request -> fees.add((Long) request.result()));
    return fees;
  }
}

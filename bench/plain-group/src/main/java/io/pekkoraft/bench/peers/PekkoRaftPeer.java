package io.pekkoraft.bench.peers;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.Command;
import io.pekkoraft.StateMachine;
import io.pekkoraft.bench.load.Order;
import io.pekkoraft.bench.load.Payloads;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Caller;
import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.load.Workload.Variant;
import io.pekkoraft.lock.Locks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A node or a client of Pekko Raft, with the default settings. Each state machine has a group,
 * which starts with its first case. With the system property {@code bench.groups}, each has that
 * many groups, which share the requests.
 *
 * <p>This class also runs on release 0.4.0, so only classes that load later may use newer types.
 */
public final class PekkoRaftPeer implements RaftPeer {
  private static final int GROUPS = Integer.getInteger("bench.groups", 1);
  private static final int TIMERS = 100_000;
  private static final int PUBLISHED_KEYS = 1000;

  private final Keys accounts = new Keys();
  private final Map<Boolean, BenchSystem> systems = new HashMap<>();
  private final Map<String, GroupCaller> callers = new HashMap<>();
  private final Map<GroupCaller, LockRequests> locks = new HashMap<>();
  private @Nullable PeerOptions options;

  @Override
  public void start(PeerOptions options) {
    this.options = options;
    if (!options.isClient()) {
      system(/* isOutside= */ false);
    }
  }

  /** The client's process has a separate actor system for the outside client. */
  private BenchSystem system(boolean isOutside) {
    var started = requireNonNull(options);
    return systems.computeIfAbsent(
        isOutside, _ -> isOutside ? BenchSystem.outside(started) : BenchSystem.node(started));
  }

  private static List<String> groups(Workload workload) {
    var machine =
        switch (workload.variant()) {
          case TIMERS, ACCOUNTS, DISK -> workload.variant().name();
          default -> workload.operation() == Operation.LOCK ? "LOCKS" : "COUNTER";
        };
    return IntStream.rangeClosed(1, GROUPS).mapToObj(number -> machine + "-" + number).toList();
  }

  private static StateMachine<?> stateMachine(Workload workload) {
    return switch (workload.variant()) {
      case ACCOUNTS -> new Accounts();
      case DISK -> MetadataRequests.stateMachine();
      default ->
          workload.operation() == Operation.LOCK ? Locks.stateMachine() : new CommandCounter();
    };
  }

  @Override
  public boolean leads(Workload workload) {
    var leadsAll = true;
    for (var group : groups(workload)) {
      leadsAll &= system(/* isOutside= */ false).leads(group, () -> stateMachine(workload));
    }
    return leadsAll;
  }

  @Override
  public Requests open(Workload workload) throws Exception {
    var system = system(workload.caller() == Caller.OUTSIDE);
    var all = new ArrayList<Requests>();
    for (var group : groups(workload)) {
      var caller =
          callers.computeIfAbsent(
              group + "/" + workload.caller(), _ -> system.newCaller(group, workload.caller()));
      all.add(open(caller, workload));
    }
    return all.size() == 1 ? all.getFirst() : Requests.shared(all);
  }

  private Requests open(GroupCaller caller, Workload workload) throws Exception {
    if (workload.operation() == Operation.LOCK) {
      return locks.computeIfAbsent(caller, LockRequests::new).open();
    }
    if (workload.variant() == Variant.DISK) {
      return MetadataRequests.open(caller, workload);
    }
    Callable<Long> applied =
        () -> caller.read(new CommandCounter.GetCount()).toCompletableFuture().join();
    if (workload.operation() == Operation.READ) {
      return new Requests(
          callback -> caller.read(new CommandCounter.GetCount(), callback), applied);
    }
    if (workload.variant() == Variant.TIMERS && applied.call() == 0) {
      Keys.fill(TIMERS, names -> caller.prepare(new CommandCounter.StartTimers(names)));
    }
    if (workload.variant() == Variant.ACCOUNTS && applied.call() == 0) {
      Keys.fill(Keys.COUNT, names -> caller.prepare(new Accounts.Open(names)));
    }
    var commands = commands(workload);
    var requests = new Requests(callback -> caller.propose(commands.get(), callback), applied);
    return switch (workload.variant()) {
      case WATCHED -> requests.withRelease(Subscribers.idle(caller));
      case STALLED -> requests.withRelease(Subscribers.stalled(caller));
      default -> requests;
    };
  }

  private Supplier<Command<?>> commands(Workload workload) {
    var payloads = new Payloads(workload);
    return switch (workload.variant()) {
      case ORDER -> () -> new CommandCounter.Place(Order.random());
      case ACCOUNTS -> () -> new Accounts.Deposit(accounts.next(), 1000);
      case PUBLISH, WATCHED, STALLED ->
          () ->
              new CommandCounter.Publish(
                  "/busy/" + ThreadLocalRandom.current().nextInt(PUBLISHED_KEYS), payloads.get());
      default -> () -> new CommandCounter.Add(payloads.get());
    };
  }
}

package metadata;

import static metadata.Protocol.ABSENT;
import static metadata.Protocol.MAX_KEYS;
import static metadata.Protocol.NO_LEASE;

import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.DiskMap;
import io.pekkoraft.DiskStateMachine;
import io.pekkoraft.DiskStore;
import io.pekkoraft.Effect;
import io.pekkoraft.QueryHandler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import metadata.Protocol.Changed;
import metadata.Protocol.Compare;
import metadata.Protocol.Delete;
import metadata.Protocol.Deleted;
import metadata.Protocol.Entry;
import metadata.Protocol.Get;
import metadata.Protocol.Grant;
import metadata.Protocol.Mark;
import metadata.Protocol.Marked;
import metadata.Protocol.Operation;
import metadata.Protocol.Outcome;
import metadata.Protocol.Page;
import metadata.Protocol.Put;
import metadata.Protocol.Range;
import metadata.Protocol.Renew;
import metadata.Protocol.Revoke;
import metadata.Protocol.Status;
import metadata.Protocol.Transaction;
import metadata.Protocol.Written;
import org.rocksdb.RocksDBException;

/** The state machine of the service. {@link Protocol} describes its commands and queries. */
public final class Metadata extends DiskStateMachine {
  private static final int PAGE_BYTES = 256 * 1024;

  @Override
  protected DiskStore open(Path directory) throws RocksDBException {
    return new RocksStore(directory);
  }

  /** Clients keep revisions and lease ids, so a group that is created again must not reuse them. */
  @Override
  public boolean issuesFencingTokens() {
    return true;
  }

  /** The handlers share no mutable object, so writes can continue while a query reads the disk. */
  @Override
  public boolean allowsConcurrentQueries() {
    return true;
  }

  @Override
  public CommandHandler<DiskMap> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Transaction.class, this::transact)
        .onCommand(Grant.class, this::grant)
        .onCommand(Renew.class, this::renew)
        .onCommand(Revoke.class, this::revoke)
        .onCommand(Mark.class, this::mark)
        .build();
  }

  @Override
  public QueryHandler<DiskMap> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(Get.class, (map, get) -> new Tables(map).entry(get.key()))
        .onQuery(Range.class, Metadata::page)
        .build();
  }

  private Effect<Outcome, DiskMap> transact(
      CommandContext context, DiskMap map, Transaction transaction) {
    long revision = context.index().value();
    Tables tables = new Tables(map);
    for (Compare compare : transaction.comparisons()) {
      if (tables.entry(compare.key()).map(Entry::revision).orElse(ABSENT) != compare.revision()) {
        return Effect().reply(new Outcome(Status.COMPARISON_FAILED, revision));
      }
    }
    // The map is immutable, so returning early discards the operations so far.
    List<Changed> changes = new ArrayList<>();
    for (Operation operation : transaction.operations()) {
      switch (operation) {
        case Put(String key, byte[] value, long lease) -> {
          if (lease != NO_LEASE && tables.timeToLive(lease).isEmpty()) {
            return Effect().reply(new Outcome(Status.NO_SUCH_LEASE, revision));
          }
          Entry entry = new Entry(key, value, revision, lease);
          tables = tables.with(entry);
          if (lease != NO_LEASE && tables.keysOf(lease).size() > MAX_KEYS) {
            return Effect().reply(new Outcome(Status.LEASE_FULL, revision));
          }
          changes.add(new Written(entry));
        }
        case Delete(String key) -> {
          if (tables.entry(key).isPresent()) {
            tables = tables.without(key);
            changes.add(new Deleted(key));
          }
        }
      }
    }
    return persist(tables, changes).thenReply(new Outcome(Status.APPLIED, revision));
  }

  private Effect<Long, DiskMap> grant(CommandContext context, DiskMap map, Grant grant) {
    long lease = context.index().value();
    return Effect()
        .persist(new Tables(map).withLease(lease, grant.timeToLive()).map())
        .thenStartTimer(timer(lease), grant.timeToLive(), new Revoke(lease))
        .thenReply(lease);
  }

  private Effect<Boolean, DiskMap> renew(DiskMap map, Renew renew) {
    Optional<Duration> timeToLive = new Tables(map).timeToLive(renew.lease());
    if (timeToLive.isEmpty()) {
      return Effect().reply(false);
    }
    return Effect()
        .none()
        .thenStartTimer(timer(renew.lease()), timeToLive.get(), new Revoke(renew.lease()))
        .thenReply(true);
  }

  private Effect<Boolean, DiskMap> revoke(DiskMap map, Revoke revoke) {
    Tables tables = new Tables(map);
    if (tables.timeToLive(revoke.lease()).isEmpty()) {
      return Effect().reply(false);
    }
    List<Changed> changes = new ArrayList<>();
    for (String key : tables.keysOf(revoke.lease())) {
      tables = tables.without(key);
      changes.add(new Deleted(key));
    }
    return persist(tables.withoutLease(revoke.lease()), changes)
        .thenCancelTimer(timer(revoke.lease()))
        .thenReply(true);
  }

  private Effect<Long, DiskMap> mark(CommandContext context, DiskMap map, Mark mark) {
    return Effect()
        .none()
        .thenPublish(mark.prefix(), new Marked())
        .thenReply(context.index().value());
  }

  private Effect.Builder<DiskMap> persist(Tables tables, List<Changed> changes) {
    Effect.Builder<DiskMap> effect = Effect().persist(tables.map());
    for (Changed change : changes) {
      effect = effect.thenPublish(change.key(), change);
    }
    return effect;
  }

  /** A page is small, because other queries wait while a query runs. */
  private static Page page(DiskMap map, Range range) {
    Iterator<Entry> rest = new Tables(map).entries(range.prefix(), range.from()).iterator();
    List<Entry> entries = new ArrayList<>();
    int bytes = 0;
    while (bytes < PAGE_BYTES && entries.size() < MAX_KEYS && rest.hasNext()) {
      Entry entry = rest.next();
      entries.add(entry);
      bytes += entry.key().length() + entry.value().length;
    }
    return new Page(entries, rest.hasNext() ? Optional.of(rest.next().key()) : Optional.empty());
  }

  private static String timer(long lease) {
    return "lease-" + lease;
  }
}

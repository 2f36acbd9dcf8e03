package io.pekkoraft.bench.peers;

import io.pekkoraft.StateMachine;
import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Workload;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import metadata.Metadata;
import metadata.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * Puts and gets of the sample metadata service. Its state has no counter, so a put counts as
 * applied if its outcome says so, and the last put of a load is read back.
 */
final class MetadataRequests {
  private static final Keys KEYS = new Keys();

  private final GroupCaller caller;
  private final LongAdder applied = new LongAdder();
  private volatile @Nullable Runnable lastPutCheck;

  private MetadataRequests(GroupCaller caller) {
    this.caller = caller;
  }

  static StateMachine<?> stateMachine() {
    return new Metadata();
  }

  static Requests open(GroupCaller caller, Workload workload) throws Exception {
    var requests = new MetadataRequests(caller);
    if (requests.entry(Keys.name(Keys.COUNT - 1)).isEmpty()) {
      Keys.fill(Keys.COUNT, keys -> caller.prepare(putAll(keys)));
    }
    return Requests.ofBytes(workload, requests::put, requests::get, requests::applied);
  }

  private static Protocol.Transaction putAll(List<String> keys) {
    return new Protocol.Transaction(
        List.of(),
        keys.stream()
            .<Protocol.Operation>map(
                key -> new Protocol.Put(key, new byte[Long.BYTES], Protocol.NO_LEASE))
            .toList());
  }

  private Optional<Protocol.Entry> entry(String key) {
    return caller.read(new Protocol.Get(key)).toCompletableFuture().join();
  }

  private void put(byte[] value, Requests.Callback callback) {
    var key = KEYS.next();
    caller.propose(
        Protocol.Transaction.put(key, value),
        (result, failure) -> {
          if (result instanceof Protocol.Outcome(var status, var revision)
              && status == Protocol.Status.APPLIED) {
            applied.increment();
            lastPutCheck = () -> check(key, value, revision);
          }
          callback.completed(failure);
        });
  }

  private void check(String key, byte[] value, long revision) {
    var entry = entry(key).orElseThrow();
    if (entry.revision() <= revision && !Arrays.equals(entry.value(), value)) {
      throw new IllegalStateException("The acknowledged put of " + key + " is missing.");
    }
  }

  private void get(Requests.Callback callback) {
    caller.read(
        new Protocol.Get(KEYS.next()),
        (result, failure) ->
            callback.completed(
                Optional.empty().equals(result)
                    ? new IllegalStateException("A key is missing.")
                    : failure));
  }

  private long applied() {
    var check = lastPutCheck;
    if (check != null) {
      check.run();
    }
    return applied.sum();
  }
}

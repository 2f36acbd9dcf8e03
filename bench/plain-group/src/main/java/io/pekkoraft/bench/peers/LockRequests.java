package io.pekkoraft.bench.peers;

import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.lock.HeldLock;
import io.pekkoraft.lock.Locks;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Waits for the one lock, and releases it at once. A grant counts as applied if its fencing token
 * is higher than that of the previous grant.
 */
final class LockRequests {
  private final Locks locks;
  private long lastToken = Long.MIN_VALUE;
  private long grants;

  LockRequests(GroupCaller caller) {
    locks =
        switch (caller) {
          case GroupCaller.ByGroup by -> Locks.start(by.system(), by.group());
          case GroupCaller.ByActor by -> Locks.start(by.system(), by.group());
          case GroupCaller.ByClient by -> Locks.start(by.system(), by.client());
        };
  }

  Requests open() {
    return new Requests(this::send, this::grants);
  }

  private void send(Requests.Callback callback) {
    var _ = locks.acquire("lock").thenCompose(this::release).whenComplete(callback);
  }

  private CompletionStage<Done> release(HeldLock held) {
    count(held.token());
    return held.release();
  }

  private synchronized void count(long token) {
    grants += token > lastToken ? 1 : 0;
    lastToken = token;
  }

  private synchronized long grants() {
    return grants;
  }
}

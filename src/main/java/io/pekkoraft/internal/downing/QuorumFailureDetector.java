package io.pekkoraft.internal.downing;

import com.typesafe.config.Config;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.FailureDetectorWithAddress;
import org.apache.pekko.remote.PhiAccrualFailureDetector;

/**
 * Pekko's failure detector for one member, unless a quorum knows better. Pekko removes a downed
 * member only when it is also unreachable, which heartbeats alone show after about 5 s.
 */
public final class QuorumFailureDetector implements FailureDetector, FailureDetectorWithAddress {
  /** A detector gets only the event stream of its actor system, so it can't use an extension. */
  private static final Map<EventStream, Map<String, Boolean>> OVERRIDES =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final EventStream system;
  private final PhiAccrualFailureDetector heartbeats;
  private volatile String address = "";

  public QuorumFailureDetector(Config config, EventStream system) {
    this.system = system;
    this.heartbeats = new PhiAccrualFailureDetector(config, system);
  }

  static void override(EventStream system, Map<String, Boolean> availabilityByAddress) {
    OVERRIDES.put(system, availabilityByAddress);
  }

  @Override
  public void setAddress(String member) {
    address = member;
    heartbeats.setAddress(member);
  }

  @Override
  public boolean isAvailable() {
    return OVERRIDES.getOrDefault(system, Map.of()).getOrDefault(address, heartbeats.isAvailable());
  }

  @Override
  public boolean isMonitoring() {
    return heartbeats.isMonitoring();
  }

  @Override
  public void heartbeat() {
    heartbeats.heartbeat();
  }
}

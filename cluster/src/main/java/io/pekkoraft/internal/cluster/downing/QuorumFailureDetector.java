package io.pekkoraft.internal.cluster.downing;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.pekko.AddressedFailureDetector;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.pekko.event.EventStream;

/**
 * A failure detector for one cluster member, whose verdict the downing provider can override.
 * Without an override, it behaves like Pekko's standard detector.
 *
 * <p>Pekko removes a downed or exiting member when the member is unreachable, and heartbeats alone
 * take about 5 seconds to show that. When a Raft quorum has established that the member has
 * stopped, {@link QuorumDowningProvider} reports the member as unavailable without waiting for
 * missed heartbeats, which speeds up the failover. The provider also reports an exiting member as
 * available while that member may still be running, so that Pekko does not remove it too early.
 * With a different downing provider, nothing overrides Pekko's verdict.
 */
public final class QuorumFailureDetector extends AddressedFailureDetector {
  /**
   * The overridden availability of members by address, for each actor system. The map is static and
   * keyed by the event stream, because Pekko passes a detector only the event stream of its actor
   * system, so the detector cannot use an extension.
   */
  private static final Map<EventStream, Map<String, Boolean>> OVERRIDES =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final EventStream system;

  public QuorumFailureDetector(Config config, EventStream system) {
    super(config, system);
    this.system = system;
  }

  static void override(EventStream system, Map<String, Boolean> availabilityByAddress) {
    OVERRIDES.put(system, availabilityByAddress);
  }

  @Override
  public boolean isAvailable() {
    return OVERRIDES.getOrDefault(system, Map.of()).getOrDefault(address(), super.isAvailable());
  }
}

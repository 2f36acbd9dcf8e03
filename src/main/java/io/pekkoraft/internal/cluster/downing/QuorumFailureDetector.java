package io.pekkoraft.internal.cluster.downing;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.pekko.AddressedFailureDetector;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.pekko.event.EventStream;

/**
 * Pekko's failure detector for one member, unless a quorum knows better. Pekko removes a downed
 * member only when it is also unreachable, which heartbeats alone show after about 5 s. With
 * another downing provider, nothing overrides Pekko's verdict.
 */
public final class QuorumFailureDetector extends AddressedFailureDetector {
  /** A detector gets only the event stream of its actor system, so it can't use an extension. */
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

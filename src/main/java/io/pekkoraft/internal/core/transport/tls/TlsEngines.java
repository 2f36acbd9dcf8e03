package io.pekkoraft.internal.core.transport.tls;

import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.NullMarked;

/** The source of the keys and session checks that {@link NodeTls} uses. The methods may block. */
@NullMarked
interface TlsEngines {
  NodeTls.Handshake inbound();

  NodeTls.Handshake outbound(Address node);

  Optional<Instant> expiry();
}

package io.pekkoraft.internal.transport;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;

/**
 * The configuration of an actor system without remoting, in which an {@link ArteryTransport} can be
 * created.
 */
public final class SystemWithoutRemoting {
  public static final Config CONFIG =
      ConfigFactory.parseString(
              "pekko.remote.artery.large-message-destinations = [\"/system/"
                  + ArteryTransport.LARGE_ENDPOINT
                  + "\"]")
          .withFallback(ConfigFactory.load());

  private SystemWithoutRemoting() {}
}

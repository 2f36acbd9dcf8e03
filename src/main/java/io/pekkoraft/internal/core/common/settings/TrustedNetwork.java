package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;

/** The setting that lets a node be reached from other machines without mutual TLS. */
public final class TrustedNetwork {
  private static final String SETTING = "pekko-raft.trusted-network";

  /** The end of each refusal that the setting lifts. */
  public static final String ADVICE =
      "Or, if only trusted processes can reach this node, add this line to its configuration: "
          + SETTING
          + " = on";

  private TrustedNetwork() {}

  public static boolean isDeclared(Config config) {
    return config.getBoolean(SETTING);
  }
}

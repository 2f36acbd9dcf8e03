package io.pekkoraft.internal.core.transport;

import io.pekkoraft.internal.core.common.util.FormatVersions;

/**
 * The {@linkplain FormatVersions format versions} that a node reports about itself.
 *
 * @param supported the newest version that the node's release supports
 * @param active the newest version that new data may have without preventing a rollback of the node
 */
public record NodeFormats(int supported, int active) {
  public static NodeFormats ofThisRelease(int active) {
    return new NodeFormats(FormatVersions.SUPPORTED.newest(), active);
  }
}

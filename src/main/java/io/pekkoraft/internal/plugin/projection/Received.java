package io.pekkoraft.internal.plugin.projection;

import org.apache.pekko.projection.ProjectionContext;

/**
 * An envelope on its way through a projection.
 *
 * @param isPlaceToResume false if the source would deliver it again from its own offset
 * @param bytes about its size; 0 if it comes from another source than this store
 */
record Received<E>(E envelope, Object offset, boolean isPlaceToResume, long bytes)
    implements ProjectionContext {}

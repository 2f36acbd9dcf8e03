package io.pekkoraft.internal.plugin.projection;

import org.apache.pekko.projection.ProjectionContext;

/**
 * An envelope on its way through a projection.
 *
 * @param isPlaceToResume false if the source would deliver it again from its own offset
 */
record Received<E>(E envelope, Object offset, boolean isPlaceToResume)
    implements ProjectionContext {}

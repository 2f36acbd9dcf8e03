/**
 * Lets operators inspect projections and views (the read models that projections keep in the event
 * store). {@code ProjectionMonitor} collects the status and the problems of all projections. {@code
 * ProjectionReader} reads the rows of a view and the events that a projection has skipped (passed
 * without processing them), even on a node that does not have the application's classes.
 *
 * <p>The users of this package include the public {@code ProjectionAdmin}, the HTTP routes and the
 * metrics.
 */
@NullMarked
package io.pekkoraft.internal.projection.admin;

import org.jspecify.annotations.NullMarked;

/**
 * What operators see of projections and views. {@code ProjectionMonitor} collects the status and
 * the problems of all projections. {@code ProjectionReader} reads skipped events and rows, also on
 * a node that lacks the classes of the application. The public {@code ProjectionAdmin}, the HTTP
 * routes and the metrics use this package, which needs no optional dependency.
 */
@NullMarked
package io.pekkoraft.internal.projection.admin;

import org.jspecify.annotations.NullMarked;

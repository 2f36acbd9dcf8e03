/**
 * The status of the whole cluster: its nodes, groups and traffic. The console, {@code ctl} and the
 * metrics all report this one model.
 *
 * <p>Needs no optional dependency. May depend on the value types of {@code io.pekkoraft.sharding},
 * and on {@code internal.group}, {@code internal.eventstore.replica} and {@code
 * internal.transport}.
 */
@NullMarked
package io.pekkoraft.internal.admin.status;

import org.jspecify.annotations.NullMarked;

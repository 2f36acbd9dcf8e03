/**
 * The status of the whole cluster: its nodes, groups and traffic. The console, {@code ctl} and the
 * metrics all report this one model.
 *
 * <p>Needs no optional dependency.
 */
@NullMarked
package io.pekkoraft.internal.ops.status;

import org.jspecify.annotations.NullMarked;

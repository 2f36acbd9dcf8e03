/**
 * The operations behind the admin routes that have no public Java API: the control of the
 * placement, and the reading of stored entities. {@code store.javadsl} uses some of them.
 */
@NullMarked
package io.pekkoraft.internal.node.operator;

import org.jspecify.annotations.NullMarked;

/**
 * The interface through which a higher module extends a node. The start of the node, its status,
 * its metrics and its HTTP routes depend on this package, and so need no type of that module.
 */
@NullMarked
package io.pekkoraft.internal.ops.plugin;

import org.jspecify.annotations.NullMarked;

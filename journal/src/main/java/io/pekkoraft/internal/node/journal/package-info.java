/**
 * Connects the journal to a node. The package is above the HTTP routes, because the journal
 * contributes routes too. Only {@code reference.conf} refers to it.
 */
@NullMarked
package io.pekkoraft.internal.node.journal;

import org.jspecify.annotations.NullMarked;

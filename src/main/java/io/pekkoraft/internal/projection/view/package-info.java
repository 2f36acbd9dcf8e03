/**
 * Reads and changes the offsets and views of projections from any node: transactions, index keys
 * and queries. It does not depend on Pekko Projection, so that a node which only reads views needs
 * no further library.
 */
package io.pekkoraft.internal.projection.view;

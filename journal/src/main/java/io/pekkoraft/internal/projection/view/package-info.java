/**
 * The client side of projections and views. A view is a read model that a projection writes to the
 * event store (the library's replicated Pekko Persistence journal). The classes of this package
 * read and change a projection's offsets and a view's rows from any node, and implement
 * transactions, index keys and queries. This package does not depend on Pekko Projection, so a node
 * that only reads views does not need Pekko Projection either.
 */
package io.pekkoraft.internal.projection.view;

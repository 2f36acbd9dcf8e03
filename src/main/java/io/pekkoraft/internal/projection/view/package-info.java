/**
 * The client side of projections and views (the read models that projections fill in the event
 * store): the classes that read and change offsets and rows from any node, including transactions,
 * index keys and queries. This package does not depend on Pekko Projection, so a node that only
 * reads views does not need that library.
 */
package io.pekkoraft.internal.projection.view;

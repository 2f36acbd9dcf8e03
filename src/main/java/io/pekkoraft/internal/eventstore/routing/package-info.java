/**
 * The way from any node to the leader of a group (thesis §6.2), for requests to the event store and
 * for commands to entities. It knows neither their content nor their format.
 */
package io.pekkoraft.internal.eventstore.routing;

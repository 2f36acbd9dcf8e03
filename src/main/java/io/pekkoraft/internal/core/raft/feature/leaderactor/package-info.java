/**
 * The peer's support for a <em>leader's actor</em>, which is an actor of the application that runs
 * on a node only while a peer on that node leads. {@code LeaderReadiness} signals the period during
 * which the peer leads and has applied all entries that earlier leaders committed, so that the
 * actor runs only during that period. The other classes move leadership to another node if the
 * actor keeps failing.
 */
package io.pekkoraft.internal.core.raft.feature.leaderactor;

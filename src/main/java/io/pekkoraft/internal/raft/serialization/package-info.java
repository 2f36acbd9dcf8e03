/**
 * Serializes peer messages and peer events as CBOR, with manifests that do not depend on class
 * names. Serializes commands and their results with the application's Pekko serializers. The paper
 * prescribes no format.
 *
 * <p>May depend on {@code internal.common.pekko}, {@code internal.raft.protocol}, {@code
 * internal.raft.persistence}, {@code internal.common.util}, and the rules in {@code
 * internal.raft.rules.log}, {@code internal.raft.rules.membership} and {@code
 * internal.raft.rules.apply}.
 */
package io.pekkoraft.internal.raft.serialization;

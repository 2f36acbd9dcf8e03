/**
 * Serialization of the data that Raft peers send and store. This package serializes the library's
 * own peer messages and most peer events (the changes that a peer writes to its journal) as CBOR,
 * with manifests that do not depend on class names. The TCP transport normally uses its own binary
 * format for {@code AppendEntries} and {@code AppendAccepted} messages. The application's commands
 * and results are normally serialized with the application's Pekko serializers. The Raft paper does
 * not prescribe a format.
 */
package io.pekkoraft.internal.core.raft.serialization;

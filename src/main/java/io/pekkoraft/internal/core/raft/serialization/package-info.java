/**
 * Serializes peer messages and peer events as CBOR, with manifests that do not depend on class
 * names. Serializes commands and their results with the application's Pekko serializers. The paper
 * prescribes no format.
 */
package io.pekkoraft.internal.core.raft.serialization;

/**
 * Serializes peer messages and store events as CBOR, with manifests that do not depend on class
 * names. Serializes commands and their results with the application's Pekko serializers. The paper
 * prescribes no format.
 *
 * <p>May depend on {@code internal.pekko}, {@code internal.protocol}, {@code internal.storage},
 * {@code internal.util}, and the rules in {@code internal.log}, {@code internal.membership} and
 * {@code internal.apply}.
 */
package io.pekkoraft.internal.serialization;

package io.pekkoraft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a long test that runs in the full tier (see {@link FullTier}), but not with {@code
 * -Pfull,short}, the profile that CI uses. {@code docs/internals/evidence.md} names the shorter
 * test that CI runs instead.
 */
@FullTier
@Tag("long")
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface LongRun {}

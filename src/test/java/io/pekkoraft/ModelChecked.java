package io.pekkoraft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test class that uses {@link Interleavings}. Such classes belong to the full tier (see
 * {@link FullTier}), and run in a JVM that is separate from the other tests. The name of such a
 * class must end with {@code LincheckTest}.
 */
@FullTier
@Tag("lincheck")
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface ModelChecked {}

package io.pekkoraft.internal.core.common.values;

import org.jspecify.annotations.NullMarked;

/**
 * Marks an enum whose constants the JSON of the admin interface writes as {@linkplain
 * RecordJson#word words}. Other formats write the names of the constants.
 */
@NullMarked
public interface WrittenAsWord {}

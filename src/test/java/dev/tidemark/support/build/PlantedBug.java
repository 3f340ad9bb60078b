package dev.tidemark.support.build;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Tests that the checker of a simulation finds a planted bug. Only {@code .ci/long mutants} and {@code -Dtest} run it. */
@Tag("planted")
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface PlantedBug {}

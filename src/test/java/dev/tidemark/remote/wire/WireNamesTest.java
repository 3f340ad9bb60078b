package dev.tidemark.remote.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.shard.Shard;
import dev.tidemark.spread.WriteCalls;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Nodes of different versions call each other by the names of methods, components and constants. So these may be added, but not renamed or
 * removed. {@code -Dtidemark.record=true} writes the present ones down.
 */
class WireNamesTest {
    private static final Path RECORDED = Path.of("src/test/resources/link/names.txt");

    /** Types with a form of their own, whose components don't travel by name. */
    private static final Set<Class<?>> BY_PLACE = Set.of(Position.class, Slice.class, EventExtras.class);

    private final SortedSet<String> names = new TreeSet<>();

    @Test
    void everyNameThatWasOnceOnTheWireIsStillThere() throws IOException {
        var unusedButChecked = new Operations(Shard.CALLS);
        add(Problem.Kind.class);
        Shard.CALLS.stream()
                .flatMap(calls -> Arrays.stream(calls.getDeclaredMethods()))
                .filter(method -> Modifier.isAbstract(method.getModifiers()))
                .forEach(this::add);
        if (Boolean.getBoolean("tidemark.record")) {
            Files.write(RECORDED, names);
        }
        assertEquals(
                List.of(),
                Files.readAllLines(RECORDED).stream()
                        .filter(name -> !names.contains(name))
                        .toList());
    }

    private void add(Method method) {
        String name = new Operation(method).name();
        add(name, method.getGenericReturnType());
        Type[] parameters = method.getGenericParameterTypes();
        for (int i = 0; i < parameters.length; i++) {
            add(name + "#" + i, parameters[i]);
        }
    }

    private void add(String name, Type type) {
        if (names.add(name + " " + type.getTypeName().replaceAll("(\\w+[.$])+", ""))) {
            add(type);
        }
    }

    private void add(Type type) {
        if (type instanceof ParameterizedType generic) {
            Arrays.stream(generic.getActualTypeArguments()).forEach(this::add);
        } else if (type instanceof Class<?> plain && plain.isEnum()) {
            Arrays.stream(plain.getEnumConstants())
                    .forEach(constant -> names.add(plain.getSimpleName() + "." + ((Enum<?>) constant).name()));
        } else if (type instanceof Class<?> plain && plain.isRecord() && !BY_PLACE.contains(plain)) {
            for (RecordComponent part : plain.getRecordComponents()) {
                add(plain.getSimpleName() + "." + part.getName(), part.getGenericType());
            }
        }
    }

    /** A repeat after a broken link would store twice, or delete a stream that was created meanwhile. */
    @Test
    void eachCallThatStoresOrDeletesRunsOnce() {
        assertEquals(
                Set.of("create", "expire"),
                Arrays.stream(WriteCalls.class.getDeclaredMethods())
                        .filter(method -> Modifier.isAbstract(method.getModifiers()))
                        .filter(method -> !new Operation(method).runsOnce())
                        .map(Method::getName)
                        .collect(Collectors.toSet()));
    }
}

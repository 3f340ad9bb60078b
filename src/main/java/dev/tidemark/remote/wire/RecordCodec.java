package dev.tidemark.remote.wire;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Sends a record by the names of its components. A reader skips unknown components, and uses defaults for missing ones. So
 * a later version may add components, but must neither rename one nor change its type.
 *
 * <pre>
 *  count, then for each component:   hash of its name (4 bytes) | length (4 bytes) | value
 * </pre>
 */
final class RecordCodec {
    private final Constructor<?> constructor;
    private final int[] tags;
    private final Method[] accessors;
    private final Codec[] codecs;

    RecordCodec(Class<?> type) {
        RecordComponent[] parts = type.getRecordComponents();
        tags = Arrays.stream(parts).mapToInt(part -> part.getName().hashCode()).toArray();
        if (Arrays.stream(tags).distinct().count() < tags.length) {
            throw new IllegalArgumentException("two components of " + type + " have names with the same hash");
        }
        accessors = Arrays.stream(parts).map(RecordComponent::getAccessor).toArray(Method[]::new);
        codecs = Arrays.stream(parts)
                .map(part -> Codecs.of(part.getAnnotatedType()))
                .toArray(Codec[]::new);
        try {
            constructor = type.getDeclaredConstructor(
                    Arrays.stream(parts).map(RecordComponent::getType).toArray(Class<?>[]::new));
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(type + " has no canonical constructor", e);
        }
        constructor.setAccessible(true);
        Method.setAccessible(accessors, true);
    }

    void write(WireOut out, @Nullable Object value) {
        out.number(tags.length);
        for (int i = 0; i < tags.length; i++) {
            out.fixed(tags[i]);
            int mark = out.begin();
            try {
                codecs[i].write(out, accessors[i].invoke(value));
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(accessors[i] + " fails", e);
            }
            out.end(mark);
        }
    }

    Object read(WireIn in) {
        @Nullable Object[] values = new Object[tags.length];
        boolean[] given = new boolean[tags.length];
        for (int i = 0, count = in.count(); i < count; i++) {
            int index = indexOf(in.fixed(), i);
            int mark = in.begin();
            if (index >= 0) {
                values[index] = codecs[index].read(in);
                given[index] = true;
            }
            in.end(mark);
        }
        return make(values, given);
    }

    /** The record whose components are all absent. */
    Object absent() {
        return make(new Object[tags.length], new boolean[tags.length]);
    }

    /** @param usual the index if the sender has the same version */
    private int indexOf(int tag, int usual) {
        if (usual < tags.length && tags[usual] == tag) {
            return usual;
        }
        int index = tags.length - 1;
        while (index >= 0 && tags[index] != tag) {
            index--;
        }
        return index;
    }

    private Object make(@Nullable Object[] values, boolean[] given) {
        for (int i = 0; i < values.length; i++) {
            if (!given[i]) {
                values[i] = codecs[i].absent().get();
            }
        }
        try {
            return constructor.newInstance(values);
        } catch (ReflectiveOperationException e) {
            Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
            throw new IllegalArgumentException(
                    "no " + constructor.getDeclaringClass().getSimpleName() + ": " + cause, e);
        }
    }
}

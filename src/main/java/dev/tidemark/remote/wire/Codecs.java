package dev.tidemark.remote.wire;

import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the codec of a type. Every value that isn't primitive begins with a byte that shows whether it is null.
 *
 * <pre>
 *  int, long    see WireOut.number         enum       its name
 *  boolean      0 or 1                     List       count, values
 *  double       its bits as a long         Map        count, then key and value in turn
 *  String       length, UTF-8              Position   ms, seq
 *  byte[]       length, bytes              Problem    kind, detail, fields
 *  record       see RecordCodec            Object     see PlainValues
 *  Slice        see EventCodecs
 * </pre>
 */
final class Codecs {
    private static final Codec BOOLEAN =
            Codec.of(Boolean.class, (out, value) -> out.octet(value ? 1 : 0), in -> in.octet() != 0, () -> false);
    private static final Codec INT =
            Codec.of(Integer.class, (out, value) -> out.number(value), WireIn::integer, () -> 0);
    private static final Codec LONG = Codec.of(Long.class, WireOut::number, WireIn::number, () -> 0L);
    private static final Codec DOUBLE = Codec.of(
            Double.class,
            (out, value) -> out.number(Double.doubleToRawLongBits(value)),
            in -> Double.longBitsToDouble(in.number()),
            () -> 0.0);

    private static final Map<Class<?>, Codec> SIMPLE = Map.ofEntries(
            Map.entry(boolean.class, BOOLEAN),
            Map.entry(Boolean.class, BOOLEAN),
            Map.entry(int.class, INT),
            Map.entry(Integer.class, INT),
            Map.entry(long.class, LONG),
            Map.entry(Long.class, LONG),
            Map.entry(double.class, DOUBLE),
            Map.entry(Double.class, DOUBLE),
            Map.entry(Void.class, new Codec((out, value) -> {}, in -> null, () -> null)),
            Map.entry(String.class, Codec.of(String.class, WireOut::text, WireIn::text, () -> "")),
            Map.entry(byte[].class, Codec.of(byte[].class, WireOut::bytes, WireIn::bytes, () -> new byte[0])),
            Map.entry(Object.class, new Codec(PlainValues::write, PlainValues::read, () -> null)),
            Map.entry(
                    Position.class,
                    Codec.of(Position.class, EventCodecs::write, EventCodecs::position, () -> Position.ZERO)),
            Map.entry(
                    Problem.class,
                    Codec.of(Problem.class, PlainValues::writeProblem, PlainValues::problem, () -> null)),
            Map.entry(Slice.class, Codec.of(Slice.class, EventCodecs::write, EventCodecs::slice, () -> null)),
            Map.entry(
                    EventExtras.class,
                    Codec.of(EventExtras.class, EventCodecs::write, EventCodecs::extras, () -> null)));

    private static final ClassValue<Codec> OF_CLASS = new ClassValue<>() {
        @Override
        protected Codec computeValue(Class<?> type) {
            return make(type);
        }
    };

    private Codecs() {}

    /** @throws IllegalArgumentException naming a type that can't be sent */
    static Codec of(AnnotatedType type) {
        if (type.getType() instanceof Class<?> plain) {
            Codec codec = OF_CLASS.get(plain);
            return plain.isPrimitive() ? codec : codec.orNull(isNullable(type));
        }
        if (type instanceof AnnotatedParameterizedType generic) {
            AnnotatedType[] of = generic.getAnnotatedActualTypeArguments();
            Object raw = ((ParameterizedType) type.getType()).getRawType();
            if (raw.equals(List.class)) {
                return list(of(of[0])).orNull(isNullable(type));
            }
            if (raw.equals(Map.class)) {
                return map(of(of[0]), of(of[1])).orNull(isNullable(type));
            }
        }
        throw unknown(type.getType());
    }

    private static boolean isNullable(AnnotatedType type) {
        return type.isAnnotationPresent(Nullable.class);
    }

    private static Codec make(Class<?> type) {
        Codec simple = SIMPLE.get(type);
        if (simple != null) {
            return simple;
        }
        if (type.isEnum()) {
            return constants(type);
        }
        if (!type.isRecord()) {
            throw unknown(type);
        }
        RecordCodec components = new RecordCodec(type);
        return new Codec(
                components::write,
                in -> {
                    in.payloads += type == Event.class ? 1 : 0;
                    return components.read(in);
                },
                components::absent);
    }

    private static IllegalArgumentException unknown(Object type) {
        return new IllegalArgumentException(type + " can't be sent to another node; allowed are boolean, int, long,"
                + " double, String, byte[], enums, records, List, Map, Slice and Problem");
    }

    /** The codec of an enum. An absent value defaults to the first constant. */
    private static Codec constants(Class<?> type) {
        Object[] all = type.getEnumConstants();
        Map<String, Object> byName = new HashMap<>();
        Arrays.stream(all).forEach(constant -> byName.put(((Enum<?>) constant).name(), constant));
        return new Codec(
                (out, value) -> out.text(((Enum<?>) Objects.requireNonNull(value)).name()),
                in -> {
                    String name = in.text();
                    if (!byName.containsKey(name)) {
                        throw new IllegalArgumentException(type.getSimpleName() + " has no " + Problem.quote(name));
                    }
                    return byName.get(name);
                },
                () -> all[0]);
    }

    private static Codec list(Codec element) {
        return new Codec(
                (out, value) -> {
                    List<?> list = (List<?>) Objects.requireNonNull(value);
                    out.number(list.size());
                    list.forEach(each -> element.write(out, each));
                },
                in -> {
                    List<@Nullable Object> list = new ArrayList<>();
                    for (int left = in.count(); left > 0; left--) {
                        list.add(element.read(in));
                    }
                    return Collections.unmodifiableList(list);
                },
                List::of);
    }

    private static Codec map(Codec keys, Codec values) {
        return new Codec(
                (out, value) -> {
                    Map<?, ?> map = (Map<?, ?>) Objects.requireNonNull(value);
                    out.number(map.size());
                    map.forEach((key, each) -> {
                        keys.write(out, key);
                        values.write(out, each);
                    });
                },
                in -> {
                    Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
                    for (int left = in.count(); left > 0; left--) {
                        map.put(keys.read(in), values.read(in));
                    }
                    return Collections.unmodifiableMap(map);
                },
                Map::of);
    }
}

package dev.tidemark.shard;

import java.lang.reflect.Proxy;
import java.util.Arrays;

/** Builds a bug into real code that runs behind ports: one of its steps or questions is left out. */
public final class PortMutants {
    private PortMutants() {}

    /** Ports of which one method does nothing but give this answer. */
    public static <P> P without(Class<P> type, P ports, String name, Object answer) {
        if (Arrays.stream(type.getMethods())
                .noneMatch(method -> method.getName().equals(name))) {
            throw new IllegalArgumentException(type + " has no method " + name);
        }
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) ->
                        method.getName().equals(name) ? answer : method.invoke(ports, arguments)));
    }
}

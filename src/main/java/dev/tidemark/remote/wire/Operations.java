package dev.tidemark.remote.wire;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The abstract methods of the registered interfaces. Nothing else can be called over a link. Any thread. */
public final class Operations {
    private final Map<Method, Operation> byMethod = new HashMap<>();
    private final Map<String, Operation> byName = new HashMap<>();

    /** @throws IllegalArgumentException naming a method that can't be called on another node */
    public Operations(List<Class<?>> interfaces) {
        for (Class<?> calls : interfaces) {
            for (Method method : calls.getDeclaredMethods()) {
                if (Modifier.isAbstract(method.getModifiers())) {
                    add(method);
                }
            }
        }
    }

    private void add(Method method) {
        Operation operation = new Operation(method);
        if (byName.put(operation.name(), operation) != null) {
            throw new IllegalArgumentException("two methods are called " + operation.name() + "; rename one");
        }
        byMethod.put(method, operation);
    }

    public @Nullable Operation of(Method method) {
        return byMethod.get(method);
    }

    public @Nullable Operation named(String name) {
        return byName.get(name);
    }
}

package dev.tidemark.remote.wire;

import dev.tidemark.remote.RunsOnce;
import io.vertx.core.Future;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A method that can be called on another node. Its name on the wire is {@code Interface.method}. Arguments are
 * positional, so a later version may add some at the end. Any thread.
 */
public final class Operation {
    private final Method method;
    private final String name;
    private final boolean runsOnce;
    private final Codec[] parameters;
    final Codec result;

    /** @throws IllegalArgumentException if the method returns no future, or has a type that can't be sent */
    Operation(Method method) {
        this.method = method;
        runsOnce = method.isAnnotationPresent(RunsOnce.class);
        name = method.getDeclaringClass().getSimpleName() + "." + method.getName();
        if (method.getReturnType() != Future.class
                || !(method.getAnnotatedReturnType() instanceof AnnotatedParameterizedType future)) {
            throw new IllegalArgumentException(name + " must return a Future");
        }
        result = Codecs.of(future.getAnnotatedActualTypeArguments()[0]);
        parameters = Arrays.stream(method.getAnnotatedParameterTypes())
                .map(Codecs::of)
                .toArray(Codec[]::new);
        method.setAccessible(true);
    }

    public String name() {
        return name;
    }

    /** See {@link RunsOnce}. */
    public boolean runsOnce() {
        return runsOnce;
    }

    /** The interface that has the method. */
    public Class<?> owner() {
        return method.getDeclaringClass();
    }

    /** Calls the method here. An exception becomes the failure of the result. */
    public Future<?> invoke(Object target, @Nullable Object[] arguments) {
        try {
            return (Future<?>) method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            return Future.failedFuture(thrown.getCause());
        } catch (IllegalAccessException hidden) {
            return Future.failedFuture(hidden);
        }
    }

    void writeArguments(WireOut out, @Nullable Object[] arguments) {
        out.number(parameters.length);
        for (int i = 0; i < parameters.length; i++) {
            parameters[i].write(out, arguments[i]);
        }
    }

    @Nullable
    Object[] readArguments(WireIn in) {
        int given = in.count();
        @Nullable Object[] arguments = new Object[parameters.length];
        for (int i = 0; i < parameters.length; i++) {
            arguments[i] =
                    i < given ? parameters[i].read(in) : parameters[i].absent().get();
        }
        return arguments;
    }
}

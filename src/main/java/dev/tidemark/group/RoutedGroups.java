package dev.tidemark.group;

import dev.tidemark.event.id.StreamName;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.function.Function;

/** The groups of a cluster. The first argument of each call names a stream or a group, and the call goes to that stream's shard. */
public final class RoutedGroups {
    private RoutedGroups() {}

    /** @param shards returns the proxy for a stream's shard, on whichever node that runs */
    public static Groups of(Function<StreamName, Groups> shards) {
        InvocationHandler route = (proxy, method, arguments) -> {
            if (method.getDeclaringClass() == Object.class) {
                return method.invoke(shards, arguments);
            }
            Groups shard =
                    shards.apply(arguments[0] instanceof GroupId group ? group.stream() : (StreamName) arguments[0]);
            return Proxy.getInvocationHandler(shard).invoke(shard, method, arguments);
        };
        return (Groups) Proxy.newProxyInstance(Groups.class.getClassLoader(), new Class<?>[] {Groups.class}, route);
    }
}

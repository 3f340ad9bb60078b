package dev.tidemark.loadtest.system;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.tools.ToolProvider;

/** Runs {@code loadtest/bare/Bare.java} with the libraries and JVM flags of a build. */
public record BareServer(ServerProcess process, int port) {
    public static BareServer start(Tidemark.Start build, RedisServer redis) throws IOException, InterruptedException {
        Path directory = ServerProcess.newDirectory(build.parent(), "bare");
        String classPath = directory + File.pathSeparator + build.jar();
        String[] arguments = {"-proc:none", "-cp", classPath, "-d", directory.toString(), "loadtest/bare/Bare.java"};
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments) != 0) {
            throw new IOException("the bare server doesn't compile with " + build.jar());
        }
        int port = ServerProcess.freePort();
        List<String> command = new ArrayList<>(List.of(Tidemark.javaExecutable()));
        command.addAll(build.jvmArguments());
        command.addAll(
                List.of("-cp", classPath, "Bare", "" + port, redis.address().toString()));
        return new BareServer(
                ServerProcess.start("the bare server", directory, command, Map.of(), () -> ServerProcess.listens(port)),
                port);
    }
}

package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Terminal;
import java.lang.reflect.Method;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** All commands with their options. Asks by reflection, so that it works with the jar of a release, too. */
public final class CommandTree {
    private CommandTree() {}

    public static CommandSpec all() {
        try {
            Method make = Main.class.getDeclaredMethod("commandLine", String.class, Terminal.class);
            make.setAccessible(true);
            return ((CommandLine) make.invoke(null, "", Terminal.ofProcess())).getCommandSpec();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the commands can't be listed", e);
        }
    }
}

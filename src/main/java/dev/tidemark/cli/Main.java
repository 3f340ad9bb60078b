package dev.tidemark.cli;

import dev.tidemark.cli.append.AppendCommand;
import dev.tidemark.cli.append.ImportCommand;
import dev.tidemark.cli.events.ConsumeCommand;
import dev.tidemark.cli.events.CountCommand;
import dev.tidemark.cli.events.EraseCommand;
import dev.tidemark.cli.events.ExportCommand;
import dev.tidemark.cli.events.ReadCommand;
import dev.tidemark.cli.events.TailCommand;
import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CollectionHint;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.MisplacedSecrets;
import dev.tidemark.cli.terminal.NearestName;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.event.id.Problem;
import dev.tidemark.server.config.LocaleText;
import dev.tidemark.server.config.Secrets;
import dev.tidemark.server.health.HeapWatch;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code java -jar tidemark.jar}: finds the command, runs it, and turns every outcome into an exit code and a failure into one line. */
@Command(
        name = "tidemark",
        description = "Event streams that never lose their past.",
        versionProvider = Version.class,
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:done",
            "1:refused by the server, or damage found",
            "2:wrong command line or configuration",
            "3:server not reachable",
            HeapWatch.EXIT_CODE + ":the server's heap is exhausted"
        })
public final class Main {
    private static final List<String> ABOUT_US = List.of("-h", "--help", "-V", "--version");

    private Main() {}

    /** Runs the command, and ends the process with the command's exit code. */
    public static void main(String[] args) {
        Terminal terminal = Terminal.ofProcess();
        String[] typed;
        try {
            typed = Arguments.asTyped(args);
            Arguments.checkDecoded("java.io.tmpdir", System.getProperty("java.io.tmpdir", ""));
            // Parts of the JDK fail in such a directory, also if all paths are absolute.
            Arguments.checkDecoded(
                    "the working directory", LocaleText.isUtf8() ? "" : System.getProperty("user.dir", ""));
        } catch (CommandFailure e) {
            terminal.note(e.message());
            System.exit(e.exitCode());
            return;
        }
        System.exit(run(typed, terminal));
    }

    /**
     * Runs a command.
     *
     * @return the exit code
     */
    static int run(String[] args, Terminal terminal) {
        String[] all = withCommand(args);
        try {
            MisplacedSecrets.refuse(List.of(args));
            return commandLine(all[0], terminal).execute(all);
        } catch (CommandFailure e) {
            return failed(e, terminal);
        } catch (Terminal.Closed e) {
            return CommandLine.ExitCode.OK;
        } catch (UnsatisfiedLinkError e) {
            terminal.note(String.valueOf(e.getMessage()));
            return CommandFailure.USAGE;
        }
    }

    /** Adds {@code serve} if no command is named. */
    private static String[] withCommand(String[] args) {
        boolean named = args.length > 0 && (!args[0].startsWith("-") || ABOUT_US.contains(args[0]));
        return named ? args : Stream.concat(Stream.of("serve"), Stream.of(args)).toArray(String[]::new);
    }

    /** Builds all commands, or only the named one, because each takes a while to build. */
    private static CommandLine commandLine(String named, Terminal terminal) {
        CommandLine line = new CommandLine(new Main());
        Map<String, Supplier<CommandLine>> commands = commands(terminal);
        if (commands.containsKey(named)) {
            commands.keySet().retainAll(Set.of(named));
        }
        commands.forEach((name, command) -> line.addSubcommand(name, command.get()));
        return line.setExpandAtFiles(false)
                .setOut(new PrintWriter(System.out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(terminal.err(), true, StandardCharsets.UTF_8))
                .setParameterExceptionHandler((wrong, args) -> usage(wrong, terminal))
                .setExecutionExceptionHandler((failure, command, parsed) -> failed(failure, terminal));
    }

    private static Map<String, Supplier<CommandLine>> commands(Terminal terminal) {
        Map<String, Supplier<CommandLine>> commands = new LinkedHashMap<>();
        commands.put("serve", () -> command(new ServeCommand()));
        commands.put("append", () -> command(new AppendCommand(terminal)));
        commands.put("tail", () -> command(new TailCommand(terminal)));
        commands.put("read", () -> command(new ReadCommand(terminal)));
        commands.put("count", () -> command(new CountCommand(terminal)));
        commands.put("consume", () -> command(new ConsumeCommand(terminal)));
        commands.put("adopt", () -> command(new AdoptCommand(terminal)));
        commands.put("streams", () -> group(new StreamsCommand(terminal), StreamsCommand.SUBCOMMANDS));
        commands.put("groups", () -> group(new GroupsCommand(terminal), GroupsCommand.SUBCOMMANDS));
        commands.put("erase", () -> command(new EraseCommand(terminal)));
        commands.put("verify", () -> command(new VerifyCommand(terminal)));
        commands.put("backup", () -> command(new BackupCommand(terminal)));
        commands.put("restore", () -> command(new RestoreCommand(terminal)));
        commands.put("export", () -> command(new ExportCommand(terminal)));
        commands.put("import", () -> command(new ImportCommand(terminal)));
        commands.put("cluster", () -> group(new ClusterCommand(terminal), ClusterCommand.SUBCOMMANDS));
        commands.put("token", () -> group(new TokenCommand(terminal), TokenCommand.SUBCOMMANDS));
        return commands;
    }

    private static CommandLine command(Object command) {
        CommandLine line = new CommandLine(command);
        line.getCommandSpec().mixinStandardHelpOptions(true);
        return line;
    }

    private static CommandLine group(Object command, List<String> methods) {
        CommandLine line = command(command);
        for (String name : methods) {
            line.addSubcommand(
                    CommandLine.getCommandMethods(command.getClass(), name).get(0));
        }
        return line;
    }

    private static int usage(ParameterException wrong, Terminal terminal) {
        CommandSpec command = wrong.getCommandLine().getCommandSpec();
        terminal.note(message(wrong, command) + "; see '" + command.qualifiedName() + " --help'");
        return CommandFailure.USAGE;
    }

    /** Names the mistake, and the nearest name of a mistyped command or option. */
    private static String message(ParameterException wrong, CommandSpec command) {
        if (!(wrong instanceof UnmatchedArgumentException unmatched)) {
            return Secrets.hidden(String.valueOf(wrong.getMessage()));
        }
        String typed = Secrets.hidden(unmatched.getUnmatched().get(0));
        if (typed.startsWith("-")) {
            String option = typed.replaceFirst("(?s)[=:\\s].*", "");
            if (command.optionsMap().containsKey(option)) {
                return "after --, " + option + " is no option, but one argument too many";
            }
            String nearest = NearestName.question(option, command.optionsMap().keySet());
            return "there is no option " + Problem.quote(option)
                    + (nearest.isEmpty() && command.name().equals("consume")
                            ? "; settings of the group are given as --set KEY=VALUE, and a command comes after --"
                            : nearest);
        }
        if (command.name().equals("streams") && Set.of("rename", "move", "mv").contains(typed)) {
            return "a stream can't be renamed; stop its writers, run 'tidemark export OLD > FILE' and 'tidemark import NEW FILE',"
                    + " and delete the old stream. Settings and groups aren't copied";
        }
        OptionSpec filter = command.findOption("--filter");
        boolean filters = filter != null && !filter.originalStringValues().isEmpty();
        return command.subcommands().isEmpty()
                ? "'" + Problem.quote(typed) + "' is one argument too many"
                        + (filters ? "; " + CommandFailure.QUOTE_FILTER : "")
                : "there is no command '" + Problem.quote(typed) + "'"
                        + NearestName.question(typed, command.subcommands().keySet());
    }

    private static int failed(Exception failure, Terminal terminal) {
        if (failure instanceof Terminal.Closed) {
            return CommandLine.ExitCode.OK;
        }
        if (failure instanceof CommandFailure known) {
            terminal.note(CollectionHint.after(known.message()));
            return known.exitCode();
        }
        for (Throwable cause = failure; cause != null && !LocaleText.isUtf8(); cause = cause.getCause()) {
            if (cause instanceof InvalidPathException unnamed) {
                terminal.note("the path " + unnamed.getInput() + " " + LocaleText.cause());
                return CommandFailure.USAGE;
            }
        }
        String message = failure.getMessage();
        boolean ours = failure.getClass().getName().startsWith("dev.tidemark.");
        terminal.note(
                message == null || message.isEmpty()
                        ? failure.toString()
                        : ours ? message : failure.getClass().getSimpleName() + ": " + message);
        return CommandFailure.REFUSED;
    }
}

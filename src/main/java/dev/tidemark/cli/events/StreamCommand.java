package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A command about the events of one stream of a server. */
public abstract class StreamCommand implements Runnable {
    public final Terminal terminal;

    @Mixin
    public ServerOptions server = new ServerOptions();

    @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.")
    public String stream = "";

    public StreamCommand(Terminal terminal) {
        this.terminal = terminal;
    }
}

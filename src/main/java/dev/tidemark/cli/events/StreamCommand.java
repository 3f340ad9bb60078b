package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A command about the events of one stream of a server. */
abstract class StreamCommand implements Runnable {
    final Terminal terminal;

    @Mixin
    ServerOptions server = new ServerOptions();

    @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.")
    String stream = "";

    StreamCommand(Terminal terminal) {
        this.terminal = terminal;
    }
}

package dev.tidemark.cli.terminal;

import dev.tidemark.server.config.LocaleText;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** A file with a token that another program renews. */
record TokenFile(String name) {
    private static final int BYTES_MAX = 64 << 10;

    /** @throws CommandFailure if the file has no token */
    String read() {
        try (InputStream file = new FileInputStream(name)) {
            byte[] bytes = file.readNBytes(BYTES_MAX + 1);
            String token = new String(bytes, StandardCharsets.UTF_8).strip();
            if (bytes.length > BYTES_MAX || !token.matches("\\p{Graph}+")) {
                throw CommandFailure.usage(
                        "--token-file: " + name + " must hold one token of up to 64 KiB, and nothing else");
            }
            return token;
        } catch (IOException e) {
            throw CommandFailure.usage("--token-file: can't read " + e.getMessage());
        }
    }

    /** Reads the file now, so that a mistake ends the command at once. Only a regular file can be read again. */
    Supplier<String> tokens() {
        var unused = Arguments.path(name, LocaleText::path);
        String first = read();
        return new File(name).isFile() ? this::read : () -> first;
    }
}

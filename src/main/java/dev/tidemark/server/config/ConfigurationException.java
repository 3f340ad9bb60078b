package dev.tidemark.server.config;

/**
 * Thrown if the configuration can't be used. The message has a line for each fault, for the person who wrote the configuration: the key, what is wrong and
 * what is allowed. Carries no stack trace.
 */
public final class ConfigurationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ConfigurationException(String message) {
        super(message, null, false, false);
    }
}

package dev.tidemark.twins;

import dev.tidemark.client.scenarios.Driver;
import dev.tidemark.client.scenarios.FaultyProxy;

/** A build's client library in its driver, which calls through a proxy of its own. */
record Client(String name, Build build, Driver driver) {
    /** Differs between the clients of a site. */
    String id() {
        return name + "-" + proxy().port();
    }

    FaultyProxy proxy() {
        return driver.proxy;
    }

    /** True if one of its last responses had this text. */
    boolean hasMet(String text) {
        return proxy().lastResponses().contains(text);
    }

    /** Of its last command: {@link Follower#FINISHED}, the error, or null while it runs. */
    String ending() {
        return driver.printed().stream()
                .filter(line -> line.containsKey("done") || line.containsKey("error"))
                .map(line -> line.containsKey("done") ? Follower.FINISHED : "error " + line.getString("error"))
                .findFirst()
                .orElse(null);
    }
}

package dev.tidemark.server.health;

import dev.tidemark.backend.Health;
import dev.tidemark.backend.Health.Check;
import dev.tidemark.backend.Health.Status;
import dev.tidemark.backend.Scrape;
import dev.tidemark.resp.command.PortWarnings;
import dev.tidemark.runtime.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Health and metrics of a server or a node, with those of its port for Redis clients. Any thread. */
public final class RespHealth implements Health {
    private final Health others;
    private final PortWarnings notices;
    private final Clock clock;

    /** Time since which the port has warnings; 0 while it has none. */
    private final AtomicLong sinceMs = new AtomicLong();

    public RespHealth(Health others, PortWarnings notices, Clock clock) {
        this.others = others;
        this.notices = notices;
        this.clock = clock;
    }

    @Override
    public List<Check> checks() {
        List<Check> checks = new ArrayList<>(others.checks());
        List<String> warnings = notices.warnings();
        if (warnings.isEmpty()) {
            sinceMs.set(0);
        } else {
            sinceMs.compareAndSet(0, clock.wallMs());
            checks.add(new Check("resp", Status.WARNING, String.join("; ", warnings), sinceMs.get()));
        }
        return checks;
    }

    @Override
    public void measure(Scrape scrape) {
        others.measure(scrape);
        scrape.counter("tidemark_resp_gap_errors", "Reads of Redis clients that failed with -GAP", notices.gapErrors());
    }

    @Override
    public String unsettled() {
        return others.unsettled();
    }

    @Override
    public List<String> unnamedFolders() {
        return others.unnamedFolders();
    }
}

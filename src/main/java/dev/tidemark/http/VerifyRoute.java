package dev.tidemark.http;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.Verification;
import dev.tidemark.runtime.Clock;

/**
 * {@code POST /v1/streams/{stream}/verify}: checks archive and live log while the server keeps working. The response comes line by line, as the
 * check proceeds:
 *
 * <pre>
 * {"type":"progress","files":3,"bytes":…,"bytes_total":…,"events":…,"compared":…}      every half second
 * {"type":"finding","kind":"damaged","damage":true,"file":"20251130F.cq4","excerpt":500,"event":"EVT…","detail":"…"}
 * {"type":"end","good":false,"findings":1,"files":3,"bytes":…,"bytes_total":…,"events":…,"compared":…,"first":"EVT…","last":"EVT…"}
 * </pre>
 *
 * A response without its {@code end} line was cut off and doesn't show that the stream is intact. The check ends when the client leaves.
 */
final class VerifyRoute {
    private static final long PROGRESS_NS = 500_000_000;

    private final Clock clock;

    VerifyRoute(Clock clock) {
        this.clock = clock;
    }

    void handle(Exchange exchange, StreamName name, Backend part) {
        exchange.body.discard(() -> exchange.on(part.reads().verify(name), verification -> {
            if (exchange.hasEnded()) {
                verification.stop();
            } else {
                exchange.onAbandoned(verification::stop);
                new Response(exchange, verification).pull();
            }
        }));
    }

    private final class Response {
        private final Exchange exchange;
        private final Verification verification;
        private long damages;
        private long reportedNs = clock.monotonicNs();

        Response(Exchange exchange, Verification verification) {
            this.exchange = exchange;
            this.verification = verification;
        }

        private void pull() {
            if (!exchange.hasEnded()) {
                exchange.on(verification.next(), this::take);
            }
        }

        private void take(Verification.Step step) {
            JsonOut out = new JsonOut(512);
            for (Finding finding : step.findings()) {
                damages += finding.isDamage() ? 1 : 0;
                finding(finding, step.member(), verification.generation(), out);
            }
            if (step.end()) {
                out.ascii("{\"type\":\"end\",\"good\":").bool(damages == 0);
                out.ascii(",\"findings\":").number(damages).ascii(",");
                progress(step, out)
                        .ascii(",\"first\":")
                        .id(verification.generation(), step.archive().first());
                out.ascii(",\"last\":")
                        .id(verification.generation(), step.archive().last())
                        .ascii("}\n");
                exchange.last(Accept.NDJSON, out);
                return;
            }
            if (clock.monotonicNs() - reportedNs >= PROGRESS_NS) {
                reportedNs = clock.monotonicNs();
                progress(step, out.ascii("{\"type\":\"progress\",")).ascii("}\n");
            }
            if (out.length() == 0) {
                exchange.later(this::pull);
            } else {
                exchange.piece(Accept.NDJSON, out, this::pull);
            }
        }
    }

    private static void finding(Finding finding, int member, Generation stream, JsonOut out) {
        out.ascii("{\"type\":\"finding\",\"kind\":\"").ascii(finding.kind().text());
        out.ascii("\",\"damage\":").bool(finding.isDamage());
        if (member >= 0) {
            out.ascii(",\"member\":").number(member);
        }
        out.ascii(",\"file\":").value(finding.file().isEmpty() ? null : finding.file());
        out.ascii(",\"excerpt\":").value(finding.excerpt() == Finding.NONE ? null : (Long) finding.excerpt());
        out.ascii(",\"event\":").value(finding.eventId(stream));
        out.ascii(",\"detail\":").string(finding.what()).ascii("}\n");
    }

    private static JsonOut progress(Verification.Step step, JsonOut out) {
        CheckProgress archive = step.archive();
        out.ascii("\"files\":").number(archive.files());
        out.ascii(",\"bytes\":").number(archive.bytes());
        out.ascii(",\"bytes_total\":").number(Math.max(archive.bytes(), archive.bytesTotal()));
        out.ascii(",\"events\":").number(archive.events());
        return out.ascii(",\"compared\":").number(step.compared());
    }
}

package dev.tidemark.http.durable;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.Reads;
import dev.tidemark.stream.LiveStream;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Responds to an append, with the statuses and headers that the protocol has for producers and for closed streams. */
record AppendResponse(Exchange exchange, LiveStream stream, Reads reads, ProducerHeaders producer) {

    void stored(AppendResult result) {
        int data = result.count() - (result.finished() ? 1 : 0);
        if (data == 0) {
            withTail(() -> succeed(204, producer.seq()));
            return;
        }
        Position last = result.ids().get(data - 1).position();
        new Tail(Offset.at(stream.id().generation(), last), result.finished()).write(exchange.response.headers());
        succeed(producer.id() == null ? 204 : 200, producer.seq());
    }

    void failed(Throwable failure) {
        if (!(failure instanceof Problem problem)) {
            exchange.refuse(failure);
            return;
        }
        Map<String, Object> fields = problem.fields();
        switch (problem.kind()) {
            case SEQ_EXPIRED -> {
                long highest = (Long) Objects.requireNonNull(fields.get("expected_seq")) - 1;
                withTail(() -> succeed(204, Long.toString(highest)));
            }
            case FINISHED -> withTail(() -> exchange.refuse(problem));
            case PRODUCER_FENCED -> refuse(problem, ProducerHeaders.EPOCH, fields.get("epoch"));
            case SEQ_GAP -> refuse(problem, "Producer-Received-Seq", producer.seq());
            default -> exchange.refuse(problem);
        }
    }

    private void refuse(Problem problem, String header, @Nullable Object value) {
        exchange.response.headers().set(header, String.valueOf(value));
        exchange.refuse(problem);
    }

    private void withTail(Runnable respond) {
        exchange.on(Tail.of(stream, reads), tail -> {
            tail.write(exchange.response.headers());
            respond.run();
        });
    }

    /** @param highestSeq null without a producer */
    private void succeed(int status, @Nullable String highestSeq) {
        if (highestSeq != null) {
            exchange.response.headers().set(RequestHeader.PRODUCER_EPOCH, String.valueOf(producer.epoch()));
            exchange.response.headers().set(RequestHeader.PRODUCER_SEQ, highestSeq);
        }
        exchange.empty(status);
    }
}

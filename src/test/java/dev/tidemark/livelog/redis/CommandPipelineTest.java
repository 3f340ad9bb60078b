package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import dev.tidemark.support.Seed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.impl.RequestImpl;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CommandPipelineTest {
    @Test
    void aCommandHasTheBytesThatTheClientWouldWrite() {
        Random random = new Random(Seed.value());
        for (int round = 0; round < 500; round++) {
            Request request = Request.cmd(random.nextBoolean() ? Command.XADD : Command.EVALSHA);
            for (int left = random.nextInt(120); left > 0; left--) {
                byte[] argument = new byte[random.nextInt(1 << random.nextInt(15))];
                random.nextBytes(argument);
                request.arg(argument);
            }
            ByteBuf out = Unpooled.buffer(0, CommandPipeline.bytesMax(request));
            CommandPipeline.encode(request, out);
            assertArrayEquals(((RequestImpl) request).encode().getBytes(), ByteBufUtil.getBytes(out));
        }
    }
}

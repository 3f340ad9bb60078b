package dev.tidemark.block;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import io.airlift.compress.MalformedInputException;
import io.airlift.compress.zstd.ZstdCompressor;
import io.airlift.compress.zstd.ZstdDecompressor;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compresses the bodies of blocks. Uses the native library, and one in Java where that can't be loaded; each reads what the other wrote.
 * Any thread.
 */
final class Zstd {
    private static final Logger LOG = LoggerFactory.getLogger(Zstd.class);
    private static final boolean IS_NATIVE = loadNative();
    private static final Pool<Engine> SPARE = new Pool<>(() -> IS_NATIVE ? new InC() : new InJava(), Engine::close);

    private Zstd() {}

    private static boolean loadNative() {
        try {
            Native.load();
            return true;
        } catch (LinkageError e) {
            LOG.warn("zstd's native library can't be loaded, so blocks take more processor time: {}", e.getMessage());
            return false;
        }
    }

    static void load() {
        SPARE.giveBack(SPARE.take());
    }

    /**
     * Compresses a body, unless that doesn't make it shorter.
     *
     * @param free number of bytes that stay free at the start of the result
     * @param quickly true to leave out the coding of single bytes, which takes most of the time for a small body
     * @param body writes {@code length} bytes
     */
    static byte[] deflate(int free, int length, boolean quickly, Consumer<ByteBuffer> body) {
        Engine engine = SPARE.take();
        try {
            return engine.deflate(free, length, quickly, body);
        } finally {
            SPARE.giveBack(engine);
        }
    }

    /** @throws IllegalArgumentException unless the bytes from {@code from} to {@code end} inflate to exactly that length */
    static void inflate(byte[] stored, int from, int end, byte[] to, int length) {
        Engine engine = SPARE.take();
        try {
            engine.inflate(stored, from, end, to, length);
        } finally {
            SPARE.giveBack(engine);
        }
    }

    /** One library with its buffers. These lie outside the heap, because a native call on an array holds up garbage collections. */
    abstract static class Engine {
        private ByteBuffer plain = ByteBuffer.allocateDirect(0);
        private ByteBuffer packed = ByteBuffer.allocateDirect(0);

        /** Like {@link #decompress}, returns the number of bytes written. */
        abstract int compress(ByteBuffer from, ByteBuffer to, boolean quickly);

        abstract int decompress(ByteBuffer from, ByteBuffer to);

        void close() {}

        private void makeRoom(int length) {
            if (plain.capacity() < length) {
                int room = Math.max(64 << 10, Integer.highestOneBit(length - 1) << 1);
                packed = ByteBuffer.allocateDirect(room + room / 128);
                plain = ByteBuffer.allocateDirect(room);
            }
            plain.clear().limit(length);
            packed.clear();
        }

        final byte[] deflate(int free, int length, boolean quickly, Consumer<ByteBuffer> body) {
            makeRoom(length);
            body.accept(plain);
            int stored = Math.min(length, compress(plain.flip(), packed, quickly));
            byte[] bytes = new byte[free + stored];
            (stored < length ? packed : plain).get(0, bytes, free, stored);
            return bytes;
        }

        final void inflate(byte[] stored, int from, int end, byte[] to, int length) {
            makeRoom(length);
            packed.put(stored, from, end - from).flip();
            ColumnReader.check(decompress(packed, plain) == length);
            plain.get(0, to, 0, length);
        }
    }

    static final class InC extends Engine {
        private final ZstdCompressCtx compressor = new ZstdCompressCtx().setLevel(1);
        private final ZstdCompressCtx quick = new ZstdCompressCtx().setLevel(-1);
        private final ZstdDecompressCtx decompressor = new ZstdDecompressCtx();

        @Override
        int compress(ByteBuffer from, ByteBuffer to, boolean quickly) {
            return (quickly ? quick : compressor).compressDirectByteBuffer(to, 0, to.limit(), from, 0, from.limit());
        }

        @Override
        int decompress(ByteBuffer from, ByteBuffer to) {
            try {
                return decompressor.decompressDirectByteBuffer(to, 0, to.limit(), from, 0, from.limit());
            } catch (ZstdException damaged) {
                return -1;
            }
        }

        @Override
        void close() {
            compressor.close();
            quick.close();
            decompressor.close();
        }
    }

    static final class InJava extends Engine {
        private final ZstdCompressor compressor = new ZstdCompressor();
        private final ZstdDecompressor decompressor = new ZstdDecompressor();

        @Override
        int compress(ByteBuffer from, ByteBuffer to, boolean quickly) {
            compressor.compress(from, to);
            return to.position();
        }

        @Override
        int decompress(ByteBuffer from, ByteBuffer to) {
            try {
                decompressor.decompress(from, to);
                return to.position();
            } catch (MalformedInputException | IllegalStateException | IndexOutOfBoundsException damaged) {
                return -1;
            }
        }
    }
}

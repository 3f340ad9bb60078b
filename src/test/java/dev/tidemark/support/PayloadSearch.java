package dev.tidemark.support;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.InflaterInputStream;

/**
 * Searches whole files for bytes, also in the deflated blocks of segments and in zstd frames, however these are nested. Uses none of the
 * server's readers, because those skip deleted streams.
 */
public final class PayloadSearch {
    private static final String ZSTD_MAGIC = text(new byte[] {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd});
    private static final int FRAME_BYTES_MAX = 1 << 20;
    private static final int SEGMENT_HEAD_BYTES = 20;
    private static final int BLOCK_HEAD_BYTES = 16;
    private static final int CODEC_AT = 8;
    private static final byte[] ZEROS = new byte[1 << 16];

    private PayloadSearch() {}

    /**
     * The files with the bytes, relative to the folder. Fails if a file goes meanwhile, because its content may have moved to a newer one.
     *
     * @param wanted a character for each byte
     */
    public static List<Path> filesWith(Path folder, String wanted) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                if (has(withoutPadding(file), wanted)) {
                    found.add(folder.relativize(file));
                }
            }
        }
        return found;
    }

    /** A roll file ends with megabytes of zeros. This leaves most of them out. */
    private static byte[] withoutPadding(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (end >= 2 * ZEROS.length
                && Arrays.equals(bytes, end - 2 * ZEROS.length, end - ZEROS.length, ZEROS, 0, ZEROS.length)
                && Arrays.equals(bytes, end - ZEROS.length, end, ZEROS, 0, ZEROS.length)) {
            end -= ZEROS.length;
        }
        return Arrays.copyOf(bytes, end);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static boolean has(byte[] bytes, String wanted) throws IOException {
        String text = text(bytes);
        if (text.contains(wanted) || (text.startsWith("TIDESEG") && segmentHas(bytes, wanted))) {
            return true;
        }
        for (int at = text.indexOf(ZSTD_MAGIC); at >= 0; at = text.indexOf(ZSTD_MAGIC, at + 1)) {
            if (has(frame(bytes, at), wanted)) {
                return true;
            }
        }
        return false;
    }

    private static boolean segmentHas(byte[] bytes, String wanted) throws IOException {
        ByteBuffer segment = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = SEGMENT_HEAD_BYTES; at + BLOCK_HEAD_BYTES <= bytes.length; ) {
            int length = segment.getInt(at);
            int body = at + BLOCK_HEAD_BYTES;
            if (length < 0 || length > bytes.length - body) {
                return false;
            }
            if (segment.getInt(at + CODEC_AT) == 1) {
                try (InputStream block = new InflaterInputStream(new ByteArrayInputStream(bytes, body, length))) {
                    if (has(block.readAllBytes(), wanted)) {
                        return true;
                    }
                }
            }
            at = body + length;
        }
        return false;
    }

    /** The content of the frame that begins there. Empty if only the magic is there, as inside an outer frame. */
    private static byte[] frame(byte[] bytes, int at) {
        try {
            byte[] frame = Arrays.copyOfRange(bytes, at, at + (int) Zstd.findFrameCompressedSize(bytes, at));
            long length = Zstd.getFrameContentSize(frame);
            return Zstd.decompress(frame, length < 0 || length > FRAME_BYTES_MAX ? FRAME_BYTES_MAX : (int) length);
        } catch (ZstdException noFrame) {
            return new byte[0];
        }
    }
}

package dev.tidemark.ingest.body;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.JsonScanner;
import io.vertx.core.MultiMap;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A CloudEvent in the binary mode of HTTP, where headers hold its attributes and the body its data. Builds the structured form:
 *
 * <pre>
 *  {"datacontenttype":"…","id":"…","source":"…","specversion":"1.0","type":"…", …,    attributes by name, all as strings
 *   "data": JSON as sent | "text"    or    "data_base64": "…"}                         left out if the body is empty
 * </pre>
 */
public final class CloudEvent {
    public static final String STRUCTURED = "application/cloudevents+json";
    public static final String BATCH = "application/cloudevents-batch+json";
    /** The header that each CloudEvent of binary mode has. */
    private static final String VERSION = "ce-specversion";

    private static final String PREFIX = "ce-";
    private static final List<String> REQUIRED = List.of("specversion", "id", "source", "type");

    private final SortedMap<String, Object> attributes = new TreeMap<>();

    private CloudEvent() {}

    /**
     * Reads the attributes from the headers of a request; null if the body is in structured form already.
     *
     * @throws Problem if an attribute is missing, repeated or has a name that none can have
     */
    public static @Nullable CloudEvent of(Iterable<Map.Entry<String, String>> headers, @Nullable String contentType) {
        if (isStructured(contentType)) {
            return null;
        }
        CloudEvent event = new CloudEvent();
        for (Map.Entry<String, String> header : headers) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (name.startsWith(PREFIX)) {
                event.add(name.substring(PREFIX.length()), header.getValue());
            }
        }
        for (String name : REQUIRED) {
            if ("".equals(event.attributes.getOrDefault(name, ""))) {
                throw refused("the header " + PREFIX + name + " is missing; a CloudEvent has ce-specversion, ce-id,"
                        + " ce-source and ce-type, or the type " + STRUCTURED);
            }
        }
        if (contentType != null) {
            event.attributes.put("datacontenttype", contentType.strip());
        }
        return event;
    }

    /**
     * Returns the {@code ce-} headers of a request in binary mode, decoded, as the headers of its event. Empty for any
     * other request.
     *
     * @throws Problem if no event can have such headers
     */
    public static Map<String, String> asHeaders(MultiMap headers) {
        if (!headers.contains(VERSION) || isStructured(headers.get("Content-Type"))) {
            return Map.of();
        }
        SortedMap<String, String> attributes = new TreeMap<>();
        for (Map.Entry<String, String> header : headers) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            if (name.startsWith(PREFIX)) {
                Headers.add(attributes, name, decoded(name.substring(PREFIX.length()), header.getValue()));
            }
        }
        return attributes;
    }

    private static boolean isStructured(@Nullable String contentType) {
        return contentType != null && ContentType.base(contentType).startsWith("application/cloudevents");
    }

    private void add(String name, String value) {
        if (!name.matches("[a-z0-9]+") || name.equals("data")) {
            throw refused("the header " + Problem.quote(PREFIX + name)
                    + " names no attribute; allowed are letters and digits, but not 'data'");
        }
        if (attributes.put(name, decoded(name, value)) != null) {
            throw refused("the header " + Problem.quote(PREFIX + name) + " is given twice");
        }
    }

    /** Removes HTTP's quotes, and decodes {@code %XX}. Some senders encode nothing, so any other {@code %} stays. */
    private static String decoded(String name, String header) {
        boolean quoted = header.length() > 1 && header.startsWith("\"") && header.endsWith("\"");
        String value = quoted ? header.substring(1, header.length() - 1).replaceAll("\\\\(.)", "$1") : header;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int at = 0;
        while (at < value.length()) {
            boolean escape = value.charAt(at) == '%'
                    && at + 2 < value.length()
                    && HexFormat.isHexDigit(value.charAt(at + 1))
                    && HexFormat.isHexDigit(value.charAt(at + 2));
            bytes.write(escape ? HexFormat.fromHexDigits(value, at + 1, at + 3) : value.charAt(at));
            at += escape ? 3 : 1;
        }
        if (!ByteScan.isUtf8(bytes.toByteArray(), 0, bytes.size())) {
            throw refused("the header " + Problem.quote(PREFIX + name)
                    + " isn't UTF-8; percent-encode the UTF-8 of all characters beyond ASCII, and '%' as %25");
        }
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /**
     * The structured form.
     *
     * @param data the body; must be one JSON value if its type says so
     */
    byte[] structured(String type, byte[] data) {
        ByteArrayOutputStream json = new ByteArrayOutputStream(data.length + 256);
        JsonObject members = new JsonObject(new LinkedHashMap<>(attributes));
        // Without a type, the specification treats data as JSON.
        boolean isJson = data.length > 0
                && (attributes.containsKey("datacontenttype")
                        ? ContentType.isJson(type)
                        : new JsonScanner(data).isOneValue(0, data.length));
        if (!isJson && data.length > 0) {
            if (ContentType.isText(type) && ByteScan.isUtf8(data, 0, data.length)) {
                members.put("data", new String(data, StandardCharsets.UTF_8));
            } else {
                members.put("data_base64", Base64.getEncoder().encodeToString(data));
            }
        }
        byte[] object = members.encode().getBytes(StandardCharsets.UTF_8);
        json.write(object, 0, object.length - 1);
        if (isJson) {
            json.writeBytes(",\"data\":".getBytes(StandardCharsets.US_ASCII));
            json.writeBytes(data);
        }
        json.write('}');
        return json.toByteArray();
    }

    private static Problem refused(String detail) {
        return Problem.badParameter("cloudevent", detail).with("stored", Problem.Stored.NO.text());
    }
}

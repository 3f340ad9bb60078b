package dev.tidemark.tier;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The address of an object store: <code>s3://bucket/prefix?region=eu-central-1&amp;endpoint=https://host&amp;path_style=true</code>, or
 * <code>file:///path</code> for a directory.
 *
 * @param written the address as it was written
 * @param directory the directory; null for a bucket
 * @param bucket name of the bucket; empty for a directory
 * @param prefix start of all names in the bucket, empty or with a slash at its end
 * @param region region of AWS; null to take that of the environment
 * @param endpoint address of a service other than AWS's own; null for AWS
 * @param pathStyle true if the bucket stands in the path instead of the host name
 * @param ca a file with the authorities to trust, in PEM; null for those of the JDK
 */
public record StoreUrl(
        String written,
        @Nullable Path directory,
        String bucket,
        String prefix,
        @Nullable String region,
        @Nullable URI endpoint,
        boolean pathStyle,
        @Nullable Path ca) {
    /** The allowed form of a URL, for error messages. */
    public static final String FORM =
            "file:///path, or s3://bucket/prefix with region=…, endpoint=https://…, path_style=true and ca=FILE after a ? as needed";

    private static final Set<String> OPTIONS = Set.of("region", "endpoint", "path_style", "ca");

    /** @throws IllegalArgumentException saying what is wrong and what is allowed */
    public static StoreUrl parse(String text) {
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException e) {
            throw wrong(text, "isn't a URL");
        }
        String path = url.getPath() == null ? "" : url.getPath();
        if ("file".equals(url.getScheme()) && path.startsWith("/") && url.getAuthority() == null) {
            return new StoreUrl(
                    text,
                    Path.of(path),
                    "",
                    "",
                    /* region= */ null,
                    /* endpoint= */ null,
                    /* pathStyle= */ false,
                    /* ca= */ null);
        }
        if (!"s3".equals(url.getScheme()) || url.getAuthority() == null || url.getUserInfo() != null) {
            throw wrong(text, "isn't the address of a store");
        }
        Map<String, String> options = options(text, url.getQuery());
        String prefix = path.replaceAll("^/+|/+$", "");
        String endpoint = options.get("endpoint");
        if (endpoint != null && !endpoint.matches("https?://[^/\\s]+/?")) {
            throw wrong(text, "has an endpoint that isn't http://host or https://host");
        }
        String ca = options.get("ca");
        if (ca != null && (ca.isEmpty() || (endpoint != null && endpoint.startsWith("http:")))) {
            throw wrong(text, "has a ca without a file, or without https");
        }
        return new StoreUrl(
                text,
                null,
                url.getAuthority(),
                prefix.isEmpty() ? "" : prefix + "/",
                options.get("region"),
                endpoint == null ? null : URI.create(endpoint),
                Boolean.parseBoolean(options.getOrDefault("path_style", "false")),
                ca == null ? null : Path.of(ca));
    }

    /**
     * Opens the store that a command's argument names: a directory, or a URL as {@code tier.url} takes it.
     *
     * @throws IllegalArgumentException saying what is wrong with a URL
     */
    public static ObjectStore store(String directoryOrUrl) {
        return isUrl(directoryOrUrl) ? parse(directoryOrUrl).open() : new DirectoryStore(Path.of(directoryOrUrl));
    }

    static boolean isUrl(String place) {
        return place.matches("(s3|file):.*");
    }

    private static Map<String, String> options(String text, @Nullable String query) {
        Map<String, String> options = new HashMap<>();
        for (String option : query == null ? new String[0] : query.split("&", -1)) {
            String[] parts = option.split("=", 2);
            if (parts.length < 2 || !OPTIONS.contains(parts[0]) || options.put(parts[0], parts[1]) != null) {
                throw wrong(text, "has an option that isn't known, or twice: '" + parts[0] + "'");
            }
        }
        return options;
    }

    private static IllegalArgumentException wrong(String text, String what) {
        return new IllegalArgumentException("'" + text + "' " + what + "; allowed is " + FORM);
    }

    /** The URL of a folder in the store that {@code url} names. */
    public static String below(String url, String folder) {
        int options = url.indexOf('?');
        String store = options < 0 ? url : url.substring(0, options);
        return store.replaceAll("/+$", "") + "/" + folder + url.substring(store.length());
    }

    /**
     * The address in a canonical form, whatever the order of its options and its trailing slashes. The option {@code
     * ca} is left out.
     */
    public String normalized() {
        if (directory != null) {
            return directory.normalize().toUri().toString().replaceAll("(?<=[^/])/$", "");
        }
        String options = (region == null ? "" : "&region=" + region)
                + (endpoint == null ? "" : "&endpoint=" + service())
                + (pathStyle ? "&path_style=true" : "");
        return written.replaceFirst("/*(\\?.*)?$", "") + options.replaceFirst("&", "?");
    }

    private String service() {
        return Objects.toString(endpoint, "").replaceFirst("/$", "");
    }

    /** Identifies a bucket. */
    String serviceAndBucket() {
        return service() + " " + bucket;
    }

    /** True if both are buckets of one service. */
    boolean hasServiceOf(StoreUrl other) {
        return directory == null && other.directory == null && service().equals(other.service());
    }

    /** True if two stores are the same, or if one lies in the other. Follows symbolic links, and so blocks. */
    public boolean overlaps(StoreUrl other) throws IOException {
        if (directory != null && other.directory != null) {
            Path one = real(directory);
            Path two = real(other.directory);
            return one.startsWith(two) || two.startsWith(one);
        }
        return hasServiceOf(other)
                && bucket.equals(other.bucket)
                && (prefix.startsWith(other.prefix) || other.prefix.startsWith(prefix));
    }

    /** The real path of a directory that may not be there yet. */
    private static Path real(Path path) throws IOException {
        Path parent = path.getParent();
        return parent == null || Files.exists(path)
                ? path.toRealPath()
                : real(parent).resolve(path.getFileName()).normalize();
    }

    /**
     * A warning if this process's last deletion has shown that the bucket keeps deleted objects; otherwise empty. Any
     * thread.
     */
    public String warning() {
        return directory == null && S3Store.keepsVersions(this)
                ? "the bucket '" + bucket
                        + "' keeps old versions, so erased events and deleted streams stay in it: use a bucket"
                        + " without versions, or expire them with a lifecycle rule"
                : "";
    }

    /** Creates the store, without sending a request. */
    public ObjectStore open() {
        return directory == null ? new S3Store(this) : new DirectoryStore(directory);
    }

    /** The MD5 of a file in Base64, for the header Content-MD5. */
    static String md5(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            byte[] part = new byte[64 << 10];
            for (int read = in.read(part); read >= 0; read = in.read(part)) {
                md5.update(part, 0, read);
            }
            return Base64.getEncoder().encodeToString(md5.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public String toString() {
        return directory == null
                ? "s3://" + bucket + "/" + prefix
                : directory.toUri().toString();
    }
}

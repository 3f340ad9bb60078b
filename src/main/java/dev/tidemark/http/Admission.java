package dev.tidemark.http;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.http.durable.DurableHeaders;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpProblem;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.http.exchange.RequestToken;
import io.netty.util.NetUtil;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.HostAndPort;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks every request before a route sees it: framing, host, origin, expectations. The checks of {@code Host} and {@code Origin} refuse other sites' pages,
 * and host names that an attacker has pointed to this machine. Names must match exactly, never as substrings.
 */
final class Admission {
    private static final Pattern SCHEME = Pattern.compile("[a-z][a-z0-9+.-]*");
    private static final Logger LOG = LoggerFactory.getLogger(Admission.class);
    /** The refusals that were logged already. Shared by all event loops. */
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

    private static final int LOGGED_MAX = 100;

    private static final Set<String> ANY_ADDRESS = Set.of("0.0.0.0", "[::]");
    private static final String PREFLIGHT_METHODS = "GET, HEAD, PUT, POST, DELETE";
    private static final String PREFLIGHT_HEADERS = "Content-Type, Content-Encoding, Accept, Authorization, Event-Time,"
            + " If-Match, If-None-Match, Idempotency-Key, Producer-Id, Producer-Epoch, Producer-Seq, Last-Event-ID, "
            + StreamNameCheck.HEADER;
    /** Matches any header name. An allowed page may send any header, because tracing headers and CloudEvent attributes have arbitrary names. */
    private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]+");

    private static final String EXPOSED_HEADERS =
            "Retry-After, Producer-Expected-Seq, Event-Id, Event-At, Event-Time, Event-Headers, Tidemark-Parts, Tidemark-Hint";

    private static final CharSequence FETCH_SITE = HttpHeaders.createOptimized("sec-fetch-site");
    /** The header that says what a browser will do with the response. */
    static final CharSequence FETCH_DESTINATION = HttpHeaders.createOptimized("sec-fetch-dest");

    private static final Set<String> DATA_DESTINATIONS = Set.of("empty", "document", "websocket");

    private final boolean listensEverywhere;
    private final List<HostAndPort> hosts = new ArrayList<>();
    private final Set<String> allowedOrigins = new HashSet<>();

    /** @throws IllegalArgumentException naming a malformed host or origin */
    Admission(HttpOptions options) {
        listensEverywhere = ANY_ADDRESS.contains(inAuthority(options.host()));
        List<String> names = new ArrayList<>(options.hosts());
        names.addAll(List.of("localhost", "[::1]", listensEverywhere ? "localhost" : inAuthority(options.host())));
        for (String host : names) {
            HostAndPort authority = parseOrNull(host);
            if (authority == null) {
                throw new IllegalArgumentException("http.hosts: '" + host + "' isn't a host or host:port");
            }
            hosts.add(authority);
        }
        for (String origin : options.allowedOrigins()) {
            String normal = normalOriginOrNull(origin);
            if (normal == null) {
                throw new IllegalArgumentException(
                        "http.allowed_origins: '" + origin + "' isn't scheme://host or scheme://host:port");
            }
            allowedOrigins.add(normal);
        }
    }

    /**
     * Returns true if the request may be handled; false if this method has responded to it already.
     *
     * @throws Problem if the host or the origin isn't ours
     */
    boolean admits(Exchange exchange) {
        String coding = exchange.request.getHeader(HttpHeaders.TRANSFER_ENCODING);
        if (coding != null && !coding.trim().equalsIgnoreCase("chunked")) {
            exchange.refuseAndClose(
                    ProblemJson.of(HttpProblem.TRANSFER_CODING, "allowed is Transfer-Encoding: chunked"));
            return false;
        }
        String host = exchange.onlyHeader(RequestHeader.HOST);
        checkHosts(exchange, host);
        checkOrigin(exchange, host);
        checkUse(exchange);
        StreamNameCheck.check(exchange);
        String expected = exchange.request.getHeader(HttpHeaders.EXPECT);
        if (exchange.body.expectsContinue() && !"100-continue".equalsIgnoreCase(expected)) {
            exchange.refuse(ProblemJson.of(HttpProblem.EXPECTATION_FAILED, "allowed is Expect: 100-continue"));
            return false;
        }
        return !isPreflight(exchange);
    }

    // ---- hosts

    private void checkHosts(Exchange exchange, @Nullable String host) {
        if (host == null && exchange.request.version() != HttpVersion.HTTP_1_0) {
            throw Problem.badRequest("the Host header is missing");
        }
        if (host != null && !host.equals(exchange.peer.checkedHost)) {
            checkHost(host, exchange.request);
            exchange.peer.checkedHost = host;
        }
        String authority = exchange.target.authority();
        if (authority != null) {
            checkHost(authority, exchange.request);
        }
    }

    private void checkHost(String written, HttpServerRequest request) {
        HostAndPort authority = parseOrNull(written);
        if (authority == null) {
            throw Problem.badRequest("the Host '" + Problem.quote(written) + "' is malformed");
        }
        String name = authority.host();
        boolean ours = (name.startsWith("127.") && NetUtil.isValidIpV4Address(name))
                || (listensEverywhere
                        && name.equals(inAuthority(request.localAddress().hostAddress())))
                || hosts.stream()
                        .anyMatch(host ->
                                host.host().equals(name) && (host.port() < 0 || host.port() == authority.port()));
        if (!ours) {
            throw foreign("the Host '" + Problem.quote(written)
                    + "' isn't this server's; allowed are loopback names, the listen address and http.hosts");
        }
    }

    /** Returns an address as a {@code Host} header writes it, with brackets for IPv6, and in one canonical spelling. */
    private static String inAuthority(String address) {
        byte[] ipv6 = address.indexOf(':') < 0 ? null : NetUtil.createByteArrayFromIpAddressString(address);
        return ipv6 == null ? address.toLowerCase(Locale.ROOT) : "[" + NetUtil.bytesToIpAddress(ipv6) + "]";
    }

    /** Parses a host and a port, with the host in lower case and -1 for a missing port. Returns null for any other text. */
    private static @Nullable HostAndPort parseOrNull(String written) {
        HostAndPort parsed = HostAndPort.parseAuthority(written.toLowerCase(Locale.ROOT), -1);
        return parsed == null || parsed.host().isEmpty()
                ? null
                : HostAndPort.authority(inAuthority(parsed.host()), parsed.port());
    }

    // ---- origins

    /**
     * Checks which page made the request, and adds CORS headers for an allowed one. Browsers send no {@code Origin} for a page's images, scripts and frames, so
     * {@code Sec-Fetch-Site} decides then. Programs other than browsers send neither header.
     */
    private void checkOrigin(Exchange exchange, @Nullable String host) {
        String origin = exchange.onlyHeader(RequestHeader.ORIGIN);
        String site = exchange.request.getHeader(FETCH_SITE);
        if (origin != null) {
            String normal = normalOriginOrNull(origin);
            if (host == null || normal == null || !isOwn(normal, host, exchange.request.isSSL())) {
                allowForeign(exchange, origin, normal);
            }
        } else if (isImageOfAllowedPage(exchange)) {
            // Browsers send Sec-Fetch-Dest only over HTTPS and to localhost. Set it here, because the route depends on
            // it, also on another node.
            exchange.request.headers().set(FETCH_DESTINATION, "image");
            dropPassword(exchange);
        } else if (site != null && !site.equals("same-origin") && !site.equals("none") && !opensAPage(exchange)) {
            throw new Problem(
                    Kind.FORBIDDEN,
                    "a page of another origin asks for this (Sec-Fetch-Site: " + Problem.quote(site)
                            + "); pages listed in http.allowed_origins may, by fetch");
        }
    }

    /** True if the page came from the host of this request. An HTTPS page may reach a plain server through a proxy that terminates TLS. */
    private static boolean isOwn(String origin, String host, boolean tls) {
        return origin.equals(normalOriginOrNull("https://" + host))
                || (!tls && origin.equals(normalOriginOrNull("http://" + host)));
    }

    /** Keeps a page of another origin from using a password that the browser remembers and adds by itself. */
    private static void dropPassword(Exchange exchange) {
        String authorization = exchange.onlyHeader("Authorization");
        if (authorization != null && RequestToken.isBasic(authorization)) {
            exchange.request.headers().remove(HttpHeaders.AUTHORIZATION);
        }
    }

    /** True if an {@code <img>} of an allowed page asks for an event. Only the {@code Referer} names the page then. */
    private boolean isImageOfAllowedPage(Exchange exchange) {
        String page = allowedOrigins.isEmpty() ? null : exchange.request.getHeader(HttpHeaders.REFERER);
        if (page == null || !EventImages.readsOneEvent(exchange)) {
            return false;
        }
        String use = exchange.request.getHeader(FETCH_DESTINATION);
        boolean asksForImage = use == null
                ? String.valueOf(exchange.request.getHeader(HttpHeaders.ACCEPT)).startsWith("image/")
                : use.equals("image");
        int path = page.indexOf('/', page.indexOf("://") + 3);
        return asksForImage && allowedOrigins.contains(normalOriginOrNull(path < 0 ? page : page.substring(0, path)));
    }

    private void allowForeign(Exchange exchange, String origin, @Nullable String normal) {
        if (normal == null || !allowedOrigins.contains(normal)) {
            String shown = Problem.quote(origin);
            throw foreign(
                    "pages of the origin '" + shown + "' aren't allowed; "
                            + (normal == null
                                    ? "serve the page over HTTP, and list its origin in http.allowed_origins"
                                    : "http.allowed_origins: ['" + shown
                                            + "'] would allow them; for this server's own pages, a proxy must pass on the Host header with its port"));
        }
        var headers = exchange.response.headers();
        headers.set("access-control-allow-origin", origin);
        headers.set(
                "access-control-expose-headers",
                exchange.target.isDurable() ? DurableHeaders.EXPOSED : EXPOSED_HEADERS);
        headers.set(HttpHeaders.VARY, "Origin");
        if ((exchange.target.isBelowStream("/events") || exchange.target.path().equals(ManyRoute.PATH))
                && !exchange.onlyReads()) {
            // A beacon always asks to send credentials. Allowing that is safe, because none of them is accepted as a
            // token.
            headers.set("access-control-allow-credentials", "true");
        }
        dropPassword(exchange);
    }

    /** Builds the refusal of a host or an origin. Each refusal is logged once, because a browser shows the reason neither to its user nor to the page. */
    private static Problem foreign(String detail) {
        if (LOGGED.size() < LOGGED_MAX && LOGGED.add(detail)) {
            LOG.warn("refused a request: {}", detail);
        }
        return new Problem(Kind.FORBIDDEN, detail);
    }

    /** Keeps stored events from running as scripts of this origin, or acting as any other part of a page but an image. */
    private static void checkUse(Exchange exchange) {
        String use = exchange.request.getHeader(FETCH_DESTINATION);
        if (use != null
                && !DATA_DESTINATIONS.contains(use)
                && !EventImages.isAskedFor(exchange)
                && exchange.target.path().startsWith("/v1/")) {
            throw new Problem(
                    Kind.FORBIDDEN,
                    "data can't be a part of a page (Sec-Fetch-Dest: " + Problem.quote(use)
                            + "); a script may fetch it");
        }
    }

    /** True if a user follows a link to this server. That is allowed, because the page with the link learns nothing about the response. */
    private static boolean opensAPage(Exchange exchange) {
        return "navigate".equals(exchange.request.getHeader("sec-fetch-mode"))
                && "document".equals(exchange.request.getHeader(FETCH_DESTINATION))
                && (exchange.request.method().equals(HttpMethod.GET) || exchange.isHead());
    }

    /** Normalizes an origin to scheme, host and port, without the default port. Returns null if the text isn't an origin. */
    private static @Nullable String normalOriginOrNull(String origin) {
        int end = origin.indexOf("://");
        HostAndPort authority = end < 0 ? null : parseOrNull(origin.substring(end + 3));
        String scheme = origin.substring(0, Math.max(0, end)).toLowerCase(Locale.ROOT);
        if (authority == null || !SCHEME.matcher(scheme).matches()) {
            return null;
        }
        int defaultPort = scheme.equals("http") ? 80 : scheme.equals("https") ? 443 : -1;
        int port = authority.port();
        return scheme + "://" + authority.host() + (port < 0 || port == defaultPort ? "" : ":" + port);
    }

    /** Responds to a CORS preflight request. Returns true if the request was one. */
    private static boolean isPreflight(Exchange exchange) {
        boolean preflight = exchange.request.method().equals(HttpMethod.OPTIONS)
                && exchange.request.headers().contains("origin")
                && exchange.request.headers().contains("access-control-request-method");
        if (preflight) {
            var headers = exchange.response.headers();
            headers.set("access-control-allow-methods", PREFLIGHT_METHODS);
            String asked = String.join(",", exchange.request.headers().getAll("access-control-request-headers"));
            String others = HEADER_NAME
                    .matcher(asked)
                    .results()
                    .map(name -> ", " + name.group())
                    .collect(Collectors.joining());
            headers.set(
                    "access-control-allow-headers",
                    PREFLIGHT_HEADERS + (exchange.target.isDurable() ? ", " + DurableHeaders.ALLOWED : "") + others);
            headers.set("access-control-max-age", "600");
            exchange.empty(204);
        }
        return preflight;
    }
}

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.BaseStream;
import java.util.stream.Collectors;

/** Serves splitbrain's external driver protocol from the methods of a client. You need not edit this file. */
public final class Splitbrain {
  /** Identifies a lock's owner, or a request that splitbrain retries. */
  public record Ids(long client, long request) {}

  private record Request(String f, String key, Object value, Ids ids) {
    /** Whether the key is the name of a function or an invariant. */
    boolean isNamed() {
      return f.equals("transaction") || f.equals("invariant");
    }

    String name() {
      return isNamed() ? key : f;
    }
  }

  private record Response(String type, Object value, String error) {}

  private static final Response OK = new Response("ok", null, null);

  private final Object client;
  private final PrintStream responses = System.out;
  /** The thread of each client that has no call in progress. */
  private final Map<Long, Executor> idleThreads = new ConcurrentHashMap<>();
  private final Set<String> loggedExceptions = ConcurrentHashMap.newKeySet();

  private Splitbrain(Object client) {
    this.client = client;
  }

  /**
   * Calls the public methods of {@code client} until standard input ends, and then exits.
   *
   * <p>The method {@code add} implements the operation {@code add}, and {@code bookedTwice} the invariant {@code
   * booked_twice}. Its parameters are the operation's arguments in order, and in any position {@link Ids}. It may
   * return a future. Each client has a thread of its own, because locks may belong to a thread.
   */
  public static void serve(Object client) throws IOException {
    var server = new Splitbrain(client);
    // Output without a line break would otherwise become part of a response.
    System.setOut(System.err);
    var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    // The first line has nothing that the environment lacks.
    lines.readLine();
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      server.dispatch((Map<?, ?>) new Json(line).read());
    }
    System.exit(0);
  }

  private void dispatch(Map<?, ?> fields) {
    long id = (Long) fields.get("id");
    if (fields.get("f").equals("sleep")) {
      var later = CompletableFuture.delayedExecutor((Long) fields.get("value"), TimeUnit.SECONDS, Runnable::run);
      later.execute(() -> respond(id, OK));
      return;
    }
    var ids = new Ids((Long) fields.get("client-id"), (Long) fields.get("request-id"));
    var request = new Request((String) fields.get("f"), (String) fields.get("key"), fields.get("value"), ids);
    // A call that has timed out may still occupy the client's thread.
    Executor thread = Optional.ofNullable(idleThreads.remove(ids.client())).orElseGet(Splitbrain::newThread);
    thread.execute(() -> {
      Response response = execute(request);
      idleThreads.put(ids.client(), thread);
      respond(id, response);
    });
  }

  /** The thread exits after a minute without calls, since clients are abandoned without notice. */
  private static Executor newThread() {
    return new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>());
  }

  private void respond(long id, Response response) {
    responses.println("{\"id\":" + id + ",\"type\":" + Json.write(response.type()) + ",\"value\":"
        + Json.write(response.value()) + ",\"error\":" + Json.write(response.error()) + "}");
    responses.flush();
  }

  private Response execute(Request request) {
    Method method;
    Object[] arguments;
    try {
      method = method(request);
      arguments = bind(request, method);
    } catch (IllegalArgumentException error) {
      return new Response("fail", null, error.getMessage());
    }
    try {
      Object result = method.invoke(client, arguments);
      boolean isVoid = method.getGenericReturnType().getTypeName().matches("void|.*<java\\.lang\\.Void>");
      result = result instanceof Future<?> future ? future.get() : result;
      return isVoid ? OK : interpret(request.f(), result);
    } catch (InvocationTargetException | ExecutionException wrapper) {
      return raised(request, wrapper.getCause());
    } catch (Exception error) {
      return raised(request, error);
    }
  }

  private Response raised(Request request, Throwable error) {
    String type = error.getClass().getSimpleName();
    if (loggedExceptions.add(request.name() + " " + type)) {
      error.printStackTrace();
    }
    return new Response("info", null, "raised " + type + (error.getMessage() == null ? "" : ": " + error.getMessage()));
  }

  /** Of several overloads, one that takes the request's arguments. */
  private Method method(Request request) {
    String name = request.name();
    Method misfit = null;
    for (Method method : client.getClass().getMethods()) {
      if (method.getName().replace("_", "").equalsIgnoreCase(name.replaceAll("[-_]", ""))) {
        method.setAccessible(true);
        try {
          bind(request, method);
          return method;
        } catch (IllegalArgumentException error) {
          misfit = method;
        }
      }
    }
    if (misfit != null) {
      return misfit;
    }
    throw new IllegalArgumentException(client.getClass().getName() + " has no public method for `" + name
        + "`. Add it, or list the others in `operations`");
  }

  private static List<Object> arguments(Request request) {
    var arguments = new ArrayList<Object>();
    if (request.key() != null && !request.isNamed()) {
      arguments.add(request.key());
    }
    List<?> list = request.value() instanceof List<?> items ? items : List.of();
    switch (request.f()) {
      case "invariant" -> {}
      case "transaction", "transfer" -> list.forEach(named -> arguments.add(((List<?>) named).get(1)));
      case "cas", "insert" -> arguments.addAll(list);
      default -> Optional.ofNullable(request.value()).ifPresent(arguments::add);
    }
    return arguments;
  }

  /** Converts the arguments to the types of the method's parameters. */
  private static Object[] bind(Request request, Method method) {
    List<Object> arguments = arguments(request);
    Class<?>[] types = method.getParameterTypes();
    String misfit = "the method is `" + method + "`, but its arguments are " + arguments;
    if (Arrays.stream(types).filter(type -> type != Ids.class).count() != arguments.size()) {
      throw new IllegalArgumentException(misfit);
    }
    Iterator<Object> rest = arguments.iterator();
    var bound = new Object[types.length];
    for (int i = 0; i < types.length; i++) {
      Class<?> type = types[i];
      Object argument = type == Ids.class ? request.ids() : rest.next();
      if (type.isInstance(argument) || (type == long.class && argument instanceof Long)) {
        bound[i] = argument;
      } else if (type == String.class) {
        bound[i] = String.valueOf(argument);
      } else if ((type == int.class || type == Integer.class) && argument instanceof Long number
          && number == number.intValue()) {
        bound[i] = number.intValue();
      } else {
        throw new IllegalArgumentException(misfit);
      }
    }
    return bound;
  }

  private static Response interpret(String f, Object result) throws ReflectiveOperationException {
    if (f.equals("invariant") && result instanceof Iterable<?> rows) {
      var lines = new ArrayList<String>();
      rows.forEach(row -> lines.add(row instanceof Object[] columns ? Arrays.toString(columns) : String.valueOf(row)));
      return new Response("ok", lines, null);
    }
    Object value = plain(result);
    if (value instanceof Boolean isSuccess && !f.equals("invariant")) {
      return isSuccess ? OK : new Response("mismatch", null, null);
    }
    // A count of rows or a null could be a refusal, and taking it for a success would be a false alarm.
    boolean isAmbiguous = switch (f) {
      case "cas", "remove", "claim", "take", "transfer", "transaction" -> true;
      case "acquire" -> !(value instanceof Long);
      case "txn" -> !(value instanceof List<?> steps) || steps.isEmpty();
      default -> false;
    };
    if (isAmbiguous) {
      String advice = "Return true for a success and false for a refusal";
      return new Response("info", null, "ambiguous result `" + value + "`. " + advice);
    }
    return new Response("ok", value, null);
  }

  /** Converts a result to JSON. A record becomes the list of its components, and a map that of its pairs. */
  private static Object plain(Object value) throws ReflectiveOperationException {
    if (value == null || value instanceof Boolean) {
      return value;
    }
    if (value instanceof Optional<?> optional) {
      return plain(optional.orElse(null));
    }
    if (value instanceof byte[] bytes) {
      return new String(bytes, UTF_8);
    }
    if (value instanceof Number number && number.doubleValue() == number.longValue()) {
      return number.longValue();
    }
    var items = new ArrayList<Object>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, item) -> items.add(Arrays.asList(key, item)));
    } else if (value instanceof Iterable<?> iterable) {
      iterable.forEach(items::add);
    } else if (value instanceof BaseStream<?, ?> stream) {
      stream.iterator().forEachRemaining(items::add);
    } else if (value.getClass().isArray()) {
      for (int i = 0; i < Array.getLength(value); i++) {
        items.add(Array.get(value, i));
      }
    } else if (value instanceof Record) {
      for (var component : value.getClass().getRecordComponents()) {
        Method accessor = component.getAccessor();
        accessor.setAccessible(true);
        items.add(accessor.invoke(value));
      }
    } else {
      return value.toString();
    }
    for (int i = 0; i < items.size(); i++) {
      items.set(i, plain(items.get(i)));
    }
    return items;
  }

  /** The JDK has no JSON library. This class reads only splitbrain's requests, which have no spaces or fractions. */
  private static final class Json {
    private final String text;
    private int position;

    Json(String text) {
      this.text = text;
    }

    Object read() {
      if (skip("{")) {
        var fields = new HashMap<Object, Object>();
        while (!skip("}")) {
          Object name = read();
          skip(":");
          fields.put(name, read());
          skip(",");
        }
        return fields;
      }
      if (skip("[")) {
        var items = new ArrayList<Object>();
        while (!skip("]")) {
          items.add(read());
          skip(",");
        }
        return items;
      }
      return skip("\"") ? readString() : readLiteral();
    }

    private String readString() {
      var string = new StringBuilder();
      while (!skip("\"")) {
        if (skip("\\u")) {
          string.append((char) Integer.parseInt(text, position, position + 4, 16));
          position += 4;
        } else if (skip("\\")) {
          string.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(text.charAt(position++))));
        } else {
          string.append(text.charAt(position++));
        }
      }
      return string.toString();
    }

    private Object readLiteral() {
      int start = position;
      while (",]}".indexOf(text.charAt(position)) < 0) {
        position++;
      }
      String literal = text.substring(start, position);
      return switch (literal) {
        case "null" -> null;
        case "true", "false" -> Boolean.valueOf(literal);
        default -> Long.valueOf(literal);
      };
    }

    private boolean skip(String token) {
      boolean isNext = text.startsWith(token, position);
      position += isNext ? token.length() : 0;
      return isNext;
    }

    /** Writes only ASCII, since the encoding of standard output depends on the locale. */
    static String write(Object value) {
      if (value instanceof List<?> items) {
        return items.stream().map(Json::write).collect(Collectors.joining(",", "[", "]"));
      }
      if (!(value instanceof String string)) {
        return String.valueOf(value);
      }
      var quoted = new StringBuilder("\"");
      for (char character : string.toCharArray()) {
        boolean isPlain = character >= ' ' && character <= '~' && character != '"' && character != '\\';
        quoted.append(isPlain ? String.valueOf(character) : String.format("\\u%04x", (int) character));
      }
      return quoted.append('"').toString();
    }
  }
}

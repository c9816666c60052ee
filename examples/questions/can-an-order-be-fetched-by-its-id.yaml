# Can every order be fetched by the ID that my API returned, also after a crash?
# With `--control`, the server commits before it responds.
target: own/orders.yaml
set: { bug: late-commit }
control: { set: { bug: none } }
promise: every accepted order can be fetched
setup: |
  curl -fsS -X POST "$ADDRESS/login" | jq -r '"Authorization: Bearer \(.token)"' > "$SHARED/login"
  touch "$SHARED/urls"
shell:
  order:
    parameters: { ref: unique }
    run: |
      id=$(curl -fsS -H "@$SHARED/login" -d "{\"ref\": $ref}" "$ADDRESS/orders" | jq -er .id)
      echo "$ADDRESS/orders/$id#ref=$ref" >> "$SHARED/urls"
invariants:
  orders-exist: |
    xargs -r curl -sS --fail-early -H "@$SHARED/login" -w '\n%{http_code} %{url}\n' < "$SHARED/urls" |
      awk -F '#' '/^404 / { print $2, "is not found" } /^[0-9]+ / && !/^(200|404)/ { exit 1 }'
phases:
  - healthy: 3s
  - { kill: n1, for: 1s }
  - healthy: 3s

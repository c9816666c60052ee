compose: compose.yaml
driver: http
service: shop:8080
http:
  port: 8080
  types:
    set:
      add: { method: POST, url: "http://{address}/{value}" }
      read: { method: GET, url: "http://{address}/", value: { pointer: "" }, missing: 404 }

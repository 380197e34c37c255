"""Usage: load.py URL [HOST PAUSE]. Places ten orders a second, or one after each PAUSE, and prints the start, the end and the order's number or the failure of each."""
import sys
import threading
import time
import urllib.request

printing = threading.Lock()
headers, pause = ({"Host": sys.argv[2]}, float(sys.argv[3])) if sys.argv[2:] else ({}, 0.1)


def order():
    start = time.time()
    try:
        request = urllib.request.Request(f"{sys.argv[1]}/orders", b"", headers)
        result = urllib.request.urlopen(request, timeout=5).read().decode().strip()
    except Exception as problem:
        result = f"failed: {problem}"
    with printing:
        print(f"{start:.3f} {time.time():.3f} {result}", flush=True)


while True:
    threading.Thread(target=order).start()
    time.sleep(pause)

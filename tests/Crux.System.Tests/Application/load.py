"""Usage: load.py URL. Places ten orders a second, and prints the start, the end and the order's number or the failure of each."""
import sys
import threading
import time
import urllib.request

printing = threading.Lock()


def order():
    start = time.time()
    try:
        result = urllib.request.urlopen(f"{sys.argv[1]}/orders", data=b"", timeout=5).read().decode().strip()
    except Exception as problem:
        result = f"failed: {problem}"
    with printing:
        print(f"{start:.3f} {time.time():.3f} {result}", flush=True)


while True:
    threading.Thread(target=order).start()
    time.sleep(0.1)
